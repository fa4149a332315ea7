# What Quorate deploys. Packaged offline and deployed by `quorate package` and `quorate deploy`, or in the checkout by `npm run package` and
# `npx serverless deploy`, which refuses without a fleets.yml. Region, stage and network are those of the fleets file, unless a flag says otherwise.
service: quorate
configValidationMode: error
frameworkVersion: '>=4'

params:
  default:
    # Placeholders, which deploying refuses. Where the observers run: two subnets in different zones that reach the
    # nodes, and a security group that may leave towards them. No NAT gateway: observers call the nodes alone.
    # With `deploy.vpc` the stack creates the security group instead (infra/stack/finalize-template.cjs).
    subnetA: ${file(dist/fleets.json):deploy.subnets.0, 'subnet-0000000a'}
    subnetB: ${file(dist/fleets.json):deploy.subnets.1, 'subnet-0000000b'}
    securityGroup: ${file(dist/fleets.json):deploy.securityGroup, 'sg-00000000'}
    # Roles and users, by ARN and with commas between them, that run `quorate watch` or order with `--local`: they may write to
    # the event bus as the functions may, and no others.
    watchers: ''
    # `yes` draws one of all watched fleets: $3 a month, or nothing in an account with fewer than four.
    dashboard: 'no'
    # MB of the function that watches: more for a fleet of more than 20 nodes.
    watcherMemory: ${file(dist/fleets.json):deploy.watcherMemory, 192}

plugins: [./infra/stack/preflight.cjs, ./infra/stack/finalize-template.cjs, ./infra/stack/read-deployed.cjs]
custom:
  # What it looks at before a deploy.
  network:
    subnetA: ${param:subnetA}
    subnetB: ${param:subnetB}
    securityGroup: ${param:securityGroup}

provider:
  name: aws
  runtime: nodejs24.x
  architecture: arm64
  region: ${opt:region, file(dist/fleets.json):deploy.region, env:AWS_REGION, 'eu-central-1'}
  stage: ${opt:stage, file(dist/fleets.json):deploy.stage, 'prod'}
  # Lambda gives CPU by memory. A function that computes costs the same with more of both, and is done sooner: a round of probes has
  # to be, because a probe that waits for its own CPU looks like silence.
  memorySize: 512
  # An incident is looked into within days; a year of ticks is of no use.
  logRetentionInDays: ${file(dist/fleets.json):deploy.logRetentionDays, 30}
  # Old versions are never invoked, and each one would be a resource.
  versionFunctions: false
  logs:
    lambda: { logFormat: JSON, applicationLogLevel: INFO, systemLogLevel: WARN }
  deploymentBucket: { blockPublicAccess: true, serverSideEncryption: AES256 }
  stackTags: ${file(infra/stack/fleets.cjs):tags}

package:
  individually: true
  # Nothing of node_modules is in it: asking npm which are needed would take most of the time.
  excludeDevDependencies: false
  patterns: ['!**']

functions:
  # Outside the VPC: it may act, and it reaches no node.
  - schedule:
      description: Watches one fleet until the next invocation takes over
      handler: dist/schedule/index.handler
      role: ScheduleRole
      # It is billed for every second of the month and waits in most of them. `npm run bench` reports its peak memory.
      # Even with the CPU share of 160 MB a tick takes 0.14 s (at most 0.7 s), which does not slow remediation.
      memorySize: ${param:watcherMemory}
      # It watches for 120 s; what is left is for the act under way.
      timeout: 150
      # Guaranteed, and no more: see infra/stack/fleets.cjs.
      reservedConcurrency: ${file(infra/stack/fleets.cjs):concurrency.schedule}
      # A repeated or late start knows nothing that the next minute's does not know better.
      maximumRetryAttempts: 0
      maximumEventAge: 60
      destinations: { onFailure: { type: sqs, arn: !GetAtt DeadLetters.Arn } }
      environment: &controller
        TABLE: !Ref StateTable
        EVENT_BUS: !Ref Bus
        PROBERS: !Join [',', [!Ref ProbeDashaLambdaFunction, !Ref ProbeDashbLambdaFunction]]
        DOCUMENTS: ${self:service}-${sls:stage}
        COURIER: ${file(infra/stack/fleets.cjs):courierName}
        RESUMER: !GetAtt ResumerRole.Arn
        ACCOUNT: !Ref AWS::AccountId
        STAGE: ${sls:stage}
        RECORDINGS: !Ref Recordings
      package: { patterns: ['dist/schedule/*'] }
    # The same, woken by alarms and notices of EC2 (infra/stack/triggers.yml).
    alarm:
      description: Looks when an alarm says so, and watches if no other function does
      handler: dist/alarm/index.handler
      role: AlarmRole
      timeout: 150
      reservedConcurrency: ${file(infra/stack/fleets.cjs):concurrency.alarm}
      maximumRetryAttempts: 0
      maximumEventAge: 60
      destinations: { onFailure: { type: sqs, arn: !GetAtt DeadLetters.Arn } }
      environment: *controller
      package: { patterns: ['dist/alarm/*'] }
    # People ask: quorate plan, explain, probe; any program with the right to invoke it. It may change nothing.
    query:
      description: Answers questions about the fleets
      handler: dist/query/index.handler
      role: QueryRole
      # AWS's inventory and one round of probes, both slow, take 13 s.
      timeout: 30
      reservedConcurrency: ${file(infra/stack/fleets.cjs):concurrency.people}
      maximumRetryAttempts: 0
      maximumEventAge: 60
      environment: *controller
      package: { patterns: ['dist/query/*'] }
    # People order: quorate evict, replace, failover, abort. It pauses, too, for programs that ask it to.
    command:
      description: Hands orders to the loop and answers with its decision
      handler: dist/command/index.handler
      role: CommandRole
      # It answers after 25 s; what is left is for the act under way when it had to tick itself.
      timeout: 60
      reservedConcurrency: ${file(infra/stack/fleets.cjs):concurrency.people}
      maximumRetryAttempts: 0
      maximumEventAge: 60
      environment: *controller
      package: { patterns: ['dist/command/*'] }
    # People stop it: quorate pause, resume. IAM cannot look into a request, so who may do this and no more has a function of its own.
    pause:
      description: Pauses fleets and resumes them
      handler: dist/pause/index.handler
      role: PauseRole
      # The row is read and written in milliseconds; the store's deadlines come to this when it fails.
      timeout: 15
      reservedConcurrency: ${file(infra/stack/fleets.cjs):concurrency.people}
      maximumRetryAttempts: 0
      maximumEventAge: 60
      environment: { TABLE: !Ref StateTable }
      package: { patterns: ['dist/pause/*'] }
    # quorate doctor, after each deploy and once a day. Its role only reads: the command function makes the calls that need an acting role.
    doctor:
      description: Checks that every emergency path would work
      handler: dist/doctor/index.handler
      role: DoctorRole
      # A fleet takes at most 30 s, and the daily run checks one fleet after the other.
      timeout: 900
      # Two runs at once would delete each other's listener rule.
      reservedConcurrency: 1
      maximumRetryAttempts: 0
      maximumEventAge: 60
      environment:
        <<: *controller
        ACTING_ROLES: !Join [',', [!GetAtt ScheduleRole.Arn, !GetAtt AlarmRole.Arn, !GetAtt CommandRole.Arn]]
        TOPIC: !Ref PeopleTopic
        MAIL: !GetAtt Mail.Arn
        STACK: !Ref AWS::StackId
        DEAD_LETTERS: !Ref DeadLetters
        CONCURRENCY: ${file(infra/stack/fleets.cjs):concurrency.kind}
      package: { patterns: ['dist/doctor/*'] }
    # Inside the VPC, one a zone: they reach the nodes, and have no rights.
    probe-a: &probe
      description: Tells how the nodes look from its zone
      handler: dist/probe/index.handler
      role: ProbeARole
      timeout: 15
      reservedConcurrency: ${file(infra/stack/fleets.cjs):concurrency.probe}
      maximumRetryAttempts: 0
      maximumEventAge: 60
      vpc: { securityGroupIds: ['${param:securityGroup}'], subnetIds: ['${param:subnetA}'] }
      package: { patterns: ['dist/probe/*'] }
    probe-b:
      <<: *probe
      role: ProbeBRole
      vpc: { securityGroupIds: ['${param:securityGroup}'], subnetIds: ['${param:subnetB}'] }
  # Where a fleet has sessions to carry: the courier (infra/stack/standby.cjs).
  - ${file(infra/stack/fleets.cjs):couriers}

resources:
  - Outputs: ${file(infra/stack/fleets.cjs):outputs}
  - ${file(infra/stack/state.yml)}
  - ${file(infra/stack/notifications.yml)}
  - ${file(infra/stack/roles.yml)}
  - Resources: ${file(infra/stack/fleets.cjs):sides}
  - Resources: ${file(infra/stack/fleets.cjs):announcing}
  - ${file(infra/stack/triggers.yml)}
  - ${file(infra/stack/alarms.yml)}
  - Resources: ${file(infra/stack/fleets.cjs):aliases}
  - Resources: ${file(infra/stack/fleets.cjs):schedules}
  - Resources: ${file(infra/stack/fleets.cjs):alarms}
  - Resources: ${file(infra/stack/fleets.cjs):dashboard}
