# SSM command document. Parameters are data and never text of the script: environment variables, patterns besides.
schemaVersion: '2.2'
description: >-
  Quorate: holds the cluster member on this instance still for a time, as a rehearsal of a member that hangs. It goes on by itself. Refuses
  what is late or meant for another instance.
parameters:
  InstanceId:
    type: String
    description: The instance that is meant.
    allowedPattern: '^i-[0-9a-f]{8,17}$'
    interpolationType: ENV_VAR
  NotAfter:
    type: String
    description: Milliseconds since the epoch after which the order is refused.
    allowedPattern: '^[0-9]{13}$'
    interpolationType: ENV_VAR
  Seconds:
    type: String
    description: How long at most, 10 minutes at the longest.
    allowedPattern: '^([1-9][0-9]?|[1-5][0-9]{2}|600)$'
    interpolationType: ENV_VAR
  Service:
    type: String
    description: The systemd unit that runs the member, or none.
    allowedPattern: '^[A-Za-z0-9][A-Za-z0-9:_.@-]{0,127}$'
    interpolationType: ENV_VAR
  Port:
    type: String
    description: The first port of the range in which the member listens.
    allowedPattern: '^[0-9]{1,5}$'
    interpolationType: ENV_VAR
mainSteps:
  - action: aws:runShellScript
    name: hangMember
    precondition:
      StringEquals: [platformType, Linux]
    inputs:
      timeoutSeconds: '30'
      runCommand:
        - ${file(infra/host/command-guard.sh)}
        - ${file(infra/host/processes.sh)}
        - ${file(infra/host/containers.sh)}
        - ${file(infra/host/owner.sh)}
        - ${file(infra/host/owner-unit.sh)}
        - ${file(infra/host/owner-container.sh)}
        - ${file(infra/host/owner-process.sh)}
        - ${file(infra/host/quarantine-record.sh)}
        - ${file(infra/host/hang-member.sh)}
