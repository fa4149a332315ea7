# IAM roles. The controller has IAM permissions but no network access to members; the probers have the reverse.
# Permissions for fleets with a standby group are in standby.cjs. Each statement names the code that needs it. `*` is
# used only where AWS supports nothing narrower.
Resources:
  ScheduleRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument: &lambda
        Version: '2012-10-17'
        Statement:
          - { Effect: Allow, Principal: { Service: lambda.amazonaws.com }, Action: sts:AssumeRole }
      Policies:
        # The alarm and command functions run the same loop and share this policy.
        - &watch
          PolicyName: watch
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              # The Lambda service writes the output of log.ts.
              - Sid: Log
                Effect: Allow
                Action: [logs:CreateLogStream, logs:PutLogEvents]
                Resource: [!GetAtt ScheduleLogGroup.Arn, !GetAtt AlarmLogGroup.Arn, !GetAtt CommandLogGroup.Arn]
              # dynamo-store.ts: load (GetItem); save, register, setPause (UpdateItem). replication-report.ts: the
              # replication status item.
              - Sid: Remember
                Effect: Allow
                Action: [dynamodb:GetItem, dynamodb:UpdateItem]
                Resource: !GetAtt StateTable.Arn
              # group.ts readGroup, other-actors.ts readRefreshes, inventory.ts createInventory, impairments.ts readImpairments,
              # target-health.ts readTargetHealth, balancer-addresses.ts readAddresses, agents.ts readAgents,
              # target-groups.ts readTargetGroupAttributes, activities.ts readScalingReasons.
              # `*`: these reads have no resource-level permissions.
              - &see
                Sid: See
                Effect: Allow
                Action:
                  - autoscaling:DescribeAutoScalingGroups
                  - autoscaling:DescribeInstanceRefreshes
                  - autoscaling:DescribeScalingActivities
                  - ec2:DescribeInstances
                  - ec2:DescribeInstanceStatus
                  - ec2:DescribeNetworkInterfaces
                  - ec2:DescribeSpotInstanceRequests
                  - elasticloadbalancing:DescribeTargetGroupAttributes
                  - elasticloadbalancing:DescribeTargetGroups
                  - elasticloadbalancing:DescribeTargetHealth
                  - ssm:DescribeInstanceInformation
                Resource: '*'
              # lambda-prober.ts lambdaProber.
              - &ask
                Sid: Ask
                Effect: Allow
                Action: lambda:InvokeFunction
                Resource: [!GetAtt ProbeDashaLambdaFunction.Arn, !GetAtt ProbeDashbLambdaFunction.Arn]
              # registration.ts deregister, register: target groups with the tag of a fleet in act mode.
              - Sid: Deregister
                Effect: Allow
                Action: [elasticloadbalancing:DeregisterTargets, elasticloadbalancing:RegisterTargets]
                Resource: !Sub 'arn:${AWS::Partition}:elasticloadbalancing:${AWS::Region}:${AWS::AccountId}:targetgroup/*'
                Condition: &tagged { StringEquals: { aws:ResourceTag/quorate:fleet: '${file(infra/stack/fleets.cjs):acting}' } }
              # host-commands.ts sendHostCommand, askHost: Quorate's own documents ...
              - Sid: OrderDocument
                Effect: Allow
                Action: ssm:SendCommand
                Resource:
                  - !Sub 'arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:document/${KillDocument}'
                  - !Sub 'arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:document/${FenceDocument}'
                  - !Sub 'arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:document/${StopDocument}'
                  - !Sub 'arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:document/${StartDocument}'
                  - !Sub 'arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:document/${QuarantineDocument}'
                  - !Sub 'arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:document/${AskDocument}'
              # ... on instances with the tag.
              - Sid: OrderHost
                Effect: Allow
                Action: ssm:SendCommand
                Resource: !Sub 'arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*'
                Condition: { StringEquals: { ssm:resourceTag/quorate:fleet: '${file(infra/stack/fleets.cjs):acting}' } }
              # command-results.ts readCommandResults. `*`: no resource-level permissions.
              - &killOutcome
                Sid: KillOutcome
                Effect: Allow
                Action: ssm:ListCommandInvocations
                Resource: '*'
              # command-output.ts createOutputReader: the evidence that a kill command printed. `*`: no resource-level
              # permissions.
              - Sid: KillEvidence
                Effect: Allow
                Action: ssm:GetCommandInvocation
                Resource: '*'
              # segment-writer.ts createSegmentWriter.
              - Sid: Record
                Effect: Allow
                Action: s3:PutObject
                Resource: !Sub '${Recordings.Arn}/*'
              # actuator.ts replace, enterStandby, exitStandby, resize.
              - Sid: Replace
                Effect: Allow
                Action:
                  - autoscaling:EnterStandby
                  - autoscaling:ExitStandby
                  - autoscaling:SetDesiredCapacity
                  - autoscaling:TerminateInstanceInAutoScalingGroup
                Resource: !Sub 'arn:${AWS::Partition}:autoscaling:${AWS::Region}:${AWS::AccountId}:autoScalingGroup:*:autoScalingGroupName/*'
                Condition: *tagged
              # group-actions.ts changeGroup: suspends Auto Scaling's health checks while a cluster forms, resumes them,
              # and clears the unhealthy status of healthy members.
              - Sid: HoldStill
                Effect: Allow
                Action: [autoscaling:ResumeProcesses, autoscaling:SetInstanceHealth, autoscaling:SuspendProcesses]
                Resource: !Sub 'arn:${AWS::Partition}:autoscaling:${AWS::Region}:${AWS::AccountId}:autoScalingGroup:*:autoScalingGroupName/*'
                Condition: *tagged
              # resumer.ts: only the fallback schedule that resumes the suspended processes ...
              - Sid: Schedule
                Effect: Allow
                Action: [scheduler:CreateSchedule, scheduler:DeleteSchedule, scheduler:UpdateSchedule]
                Resource: !Sub 'arn:${AWS::Partition}:scheduler:${AWS::Region}:${AWS::AccountId}:schedule/default/${self:service}-${sls:stage}-resume-*'
              # ... with a role that can do nothing else.
              - Sid: LetResume
                Effect: Allow
                Action: iam:PassRole
                Resource: !GetAtt ResumerRole.Arn
                Condition: { StringEquals: { iam:PassedToService: scheduler.amazonaws.com } }
              # actuator.ts terminate.
              - Sid: Terminate
                Effect: Allow
                Action: ec2:TerminateInstances
                Resource: !Sub 'arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*'
                Condition: *tagged
              # reporter.ts: events.
              - Sid: Tell
                Effect: Allow
                Action: events:PutEvents
                Resource: !GetAtt Bus.Arn
                Condition: { StringEquals: { events:source: quorate } }
              # reporter.ts: metrics. `*`: no resource-level permissions; the namespace limits the statement.
              - Sid: Measure
                Effect: Allow
                Action: cloudwatch:PutMetricData
                Resource: '*'
                Condition: { StringEquals: { cloudwatch:namespace: Quorate } }
              # balancer-metrics.ts. `*`: no resource-level permissions, and no condition key for the namespace.
              # finalize-template.cjs removes the statement if no fleet reads these metrics.
              - Sid: ReadMetrics
                Effect: Allow
                Action: cloudwatch:GetMetricData
                Resource: '*'
              # The Lambda service writes to the on-failure destination.
              - Sid: Fail
                Effect: Allow
                Action: sqs:SendMessage
                Resource: !GetAtt DeadLetters.Arn
  AlarmRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument: *lambda
      Policies: [*watch]
  CommandRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument: *lambda
      Policies: [*watch]
  # The role of the query function, which cannot change anything.
  QueryRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument: *lambda
      Policies:
        - PolicyName: query
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              # The Lambda service logs the function's errors.
              - Sid: Log
                Effect: Allow
                Action: [logs:CreateLogStream, logs:PutLogEvents]
                Resource: !GetAtt QueryLogGroup.Arn
              # dynamo-store.ts: load only.
              - Sid: Recall
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt StateTable.Arn
              - *see
              - *ask
              - *killOutcome
  # IAM authorises a command's document and its instances separately. The role that may reach hosts in shadow mode must therefore
  # have no document that kills.
  DoctorRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument: *lambda
      Policies:
        - PolicyName: doctor
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              # The Lambda service writes the output of log.ts.
              - Sid: Log
                Effect: Allow
                Action: [logs:CreateLogStream, logs:PutLogEvents]
                Resource: !GetAtt DoctorLogGroup.Arn
              # dynamo-store.ts: the fleet's state, the history and the last result ...
              - Sid: Recall
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt StateTable.Arn
                Condition: { 'ForAllValues:StringLike': { dynamodb:LeadingKeys: ['fleet#*', 'history#*', 'courier#*'] } }
              # ... and notes-items.ts: the new result, the audit's known findings, and the backup count.
              - Sid: NoteResult
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !GetAtt StateTable.Arn
                Condition:
                  'ForAllValues:StringLike': { dynamodb:LeadingKeys: ['history#*#doctor', 'history#*#audit', 'history#*#backups'] }
              - *see
              - *ask
              - *killOutcome
              # group-setup.ts, launch-history.ts, launch-template.ts, launch-resources.ts, balancers.ts, security-groups.ts,
              # subnets.ts, vpc.ts, quota.ts, keys.ts. `*`: no resource-level permissions.
              - Sid: SeeSetup
                Effect: Allow
                Action:
                  - autoscaling:DescribeLaunchConfigurations
                  - autoscaling:DescribeScheduledActions
                  - cloudwatch:GetMetricData
                  - ec2:DescribeCapacityReservations
                  - ec2:DescribeImages
                  - ec2:DescribeInstanceTypeOfferings
                  - ec2:DescribeInstanceTypes
                  - ec2:DescribeKeyPairs
                  - ec2:DescribeLaunchTemplateVersions
                  - ec2:DescribeManagedPrefixLists
                  - ec2:DescribeNetworkAcls
                  - ec2:DescribePlacementGroups
                  - ec2:DescribeRouteTables
                  - ec2:DescribeSecurityGroups
                  - ec2:DescribeSnapshots
                  - ec2:DescribeSubnets
                  - ec2:DescribeVpcEndpoints
                  - ec2:GetEbsDefaultKmsKeyId
                  - ec2:GetEbsEncryptionByDefault
                  - elasticloadbalancing:DescribeLoadBalancers
                  - elasticloadbalancing:DescribeTags
                Resource: '*'
              # termination.ts findProtected, user-data.ts. User data may hold secrets, so only that of the fleets' instances.
              - Sid: SeeProtection
                Effect: Allow
                Action: ec2:DescribeInstanceAttribute
                Resource: !Sub 'arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*'
                Condition: { StringEquals: { aws:ResourceTag/quorate:fleet: '${file(infra/stack/fleets.cjs):known}' } }
              # resource-kinds.ts, subnets.ts and the audit. infra/stack/doctor-permissions.cjs adds the stack's other resources.
              - Sid: SeeFunctions
                Effect: Allow
                Action: [lambda:GetFunctionConcurrency, lambda:GetFunctionConfiguration]
                Resource: !Sub 'arn:${AWS::Partition}:lambda:${AWS::Region}:${AWS::AccountId}:function:${self:service}-${sls:stage}-*'
              # host-check.ts: the read-only document ...
              - Sid: CheckDocument
                Effect: Allow
                Action: ssm:SendCommand
                Resource: !Sub 'arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:document/${CheckDocument}'
              # ... on instances with the tag of a fleet, in shadow mode too.
              - Sid: CheckHost
                Effect: Allow
                Action: ssm:SendCommand
                Resource: !Sub 'arn:${AWS::Partition}:ec2:${AWS::Region}:${AWS::AccountId}:instance/*'
                Condition: { StringEquals: { ssm:resourceTag/quorate:fleet: '${file(infra/stack/fleets.cjs):known}' } }
              # exercise-call.ts.
              - Sid: Exercise
                Effect: Allow
                Action: lambda:InvokeFunction
                Resource: !Ref CommandChecksAlias
              # simulation.ts, instance-role.ts. The roles of the members are not known when the stack is deployed.
              - Sid: Simulate
                Effect: Allow
                Action: iam:SimulatePrincipalPolicy
                Resource: !Sub 'arn:${AWS::Partition}:iam::${AWS::AccountId}:role/*'
              # keys.ts. None of these actions uses a key.
              - Sid: SeeKeys
                Effect: Allow
                Action: [kms:DescribeKey, kms:GetKeyPolicy, kms:ListGrants]
                Resource: !Sub 'arn:${AWS::Partition}:kms:${AWS::Region}:*:key/*'
              # instance-role.ts.
              - Sid: SeeProfiles
                Effect: Allow
                Action: [iam:GetInstanceProfile, ssm:GetServiceSetting]
                Resource:
                  - !Sub 'arn:${AWS::Partition}:iam::${AWS::AccountId}:instance-profile/*'
                  - !Sub 'arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:servicesetting/ssm/managed-instance/default-ec2-instance-management-role'
              # channels.ts.
              - Sid: SeeChannels
                Effect: Allow
                Action:
                  - sns:GetSubscriptionAttributes
                  - sns:GetTopicAttributes
                  - sns:ListSubscriptionsByTopic
                  - sqs:GetQueueAttributes
                  - states:ListExecutions
                Resource: [!Ref PeopleTopic, !GetAtt DeadLetters.Arn, !GetAtt Mail.Arn]
              # reporter.ts: the notification about a newly failing check.
              - Sid: Advise
                Effect: Allow
                Action: events:PutEvents
                Resource: !GetAtt Bus.Arn
                Condition: { StringEquals: { events:source: quorate, events:detail-type: Message } }
        # The daily audit, which also runs in shadow mode. It reads what `quorate audit` reads, on the hosts that
        # CheckHost names.
        - PolicyName: audit
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              # audit/read.ts readFacts, and audit/hosts.ts for output too long for the list. `*`: no resource-level
              # permissions.
              - Sid: ReadSettings
                Effect: Allow
                Action:
                  - autoscaling:DescribeLifecycleHooks
                  - autoscaling:DescribeWarmPool
                  - ssm:GetCommandInvocation
                Resource: '*'
              # audit/hosts.ts readHosts, also for the backup count: a read-only document.
              - Sid: ReadDocument
                Effect: Allow
                Action: ssm:SendCommand
                Resource: !Sub 'arn:${AWS::Partition}:ssm:${AWS::Region}:${AWS::AccountId}:document/${ReadDocument}'
  # Permission to invoke this function lets operators pause and resume Quorate. Neither they nor its code can issue
  # other commands.
  PauseRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument: *lambda
      Policies:
        - PolicyName: pause
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              # The Lambda service writes the output of log.ts.
              - Sid: Log
                Effect: Allow
                Action: [logs:CreateLogStream, logs:PutLogEvents]
                Resource: !GetAtt PauseLogGroup.Arn
              # dynamo-store.ts: load ...
              - Sid: Recall
                Effect: Allow
                Action: dynamodb:GetItem
                Resource: !GetAtt StateTable.Arn
                Condition: &fleetRows { 'ForAllValues:StringLike': { dynamodb:LeadingKeys: ['fleet#*'] } }
              # ... and setPause, which writes these attributes and no other.
              - Sid: Pause
                Effect: Allow
                Action: dynamodb:UpdateItem
                Resource: !GetAtt StateTable.Arn
                Condition:
                  <<: *fleetRows
                  'ForAllValues:StringEquals': { dynamodb:Attributes: [pk, pause, version] }
  ProbeARole: &probe
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument: *lambda
      Policies:
        - PolicyName: probe
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              # The Lambda service writes the function's logs.
              - Sid: Log
                Effect: Allow
                Action: [logs:CreateLogStream, logs:PutLogEvents]
                Resource: [!GetAtt ProbeDashaLogGroup.Arn, !GetAtt ProbeDashbLogGroup.Arn]
              # The Lambda service attaches the function to the VPC. `*`: it checks these permissions before the network
              # interface exists.
              - Sid: Attach
                Effect: Allow
                Action: &interfaces
                  - ec2:AssignPrivateIpAddresses
                  - ec2:CreateNetworkInterface
                  - ec2:DeleteNetworkInterface
                  - ec2:DescribeNetworkInterfaces
                  - ec2:DescribeSubnets
                  - ec2:UnassignPrivateIpAddresses
                Resource: '*'
              # The function's own code is denied the same actions, so that it has no permissions at all.
              - Sid: NotFromCode
                Effect: Deny
                Action: *interfaces
                Resource: '*'
                Condition:
                  ArnLike:
                    lambda:SourceFunctionArn: !Sub 'arn:${AWS::Partition}:lambda:${AWS::Region}:${AWS::AccountId}:function:${self:service}-${sls:stage}-probe-*'
  ProbeBRole: *probe
  # The role of the EventBridge rule PeopleRule.
  PeopleRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Effect: Allow
            Principal: { Service: events.amazonaws.com }
            Action: sts:AssumeRole
            Condition: { StringEquals: { aws:SourceAccount: !Ref AWS::AccountId } }
      Policies:
        - PolicyName: people
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: Tell
                Effect: Allow
                Action: states:StartExecution
                Resource: !GetAtt Mail.Arn
              - Sid: Forward
                Effect: Allow
                Action: sns:Publish
                Resource: !Ref EventsTopic
  # The role of the Step Functions state machine Mail.
  MailRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Effect: Allow
            Principal: { Service: states.amazonaws.com }
            Action: sts:AssumeRole
            Condition: { StringEquals: { aws:SourceAccount: !Ref AWS::AccountId } }
      Policies:
        - PolicyName: mail
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              - Sid: Mail
                Effect: Allow
                Action: sns:Publish
                Resource: !Ref PeopleTopic
  # Resumes the Auto Scaling processes that Quorate suspended, at a scheduled time, even if Quorate is not running.
  ResumerRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument: &scheduler
        Version: '2012-10-17'
        Statement:
          - Effect: Allow
            Principal: { Service: scheduler.amazonaws.com }
            Action: sts:AssumeRole
            # Schedules of other accounts must not use this role.
            Condition: { StringEquals: { aws:SourceAccount: !Ref AWS::AccountId } }
      Policies:
        - PolicyName: resume
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              # The schedules of resumer.ts.
              - Sid: Resume
                Effect: Allow
                Action: autoscaling:ResumeProcesses
                Resource: !Sub 'arn:${AWS::Partition}:autoscaling:${AWS::Region}:${AWS::AccountId}:autoScalingGroup:*:autoScalingGroupName/*'
                Condition: *tagged
  SchedulerRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument: *scheduler
      Policies:
        - PolicyName: invoke
          PolicyDocument:
            Version: '2012-10-17'
            Statement:
              # The schedules of infra/stack/fleets.cjs.
              - Sid: Tick
                Effect: Allow
                Action: lambda:InvokeFunction
                Resource: ${file(infra/stack/fleets.cjs):scheduled}
              - Sid: Undelivered
                Effect: Allow
                Action: sqs:SendMessage
                Resource: !GetAtt DeadLetters.Arn
