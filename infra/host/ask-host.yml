# SSM command document. Parameters are data and never text of the script: environment variables, patterns besides.
schemaVersion: '2.2'
description: >-
  Quorate: says whether the cluster member on this instance runs, starts or has failed, and whether its JVM has memory left. Changes nothing
  but Quorate's record of what owns the member.
parameters:
  InstanceId:
    type: String
    description: The instance that is meant.
    allowedPattern: '^i-[0-9a-f]{8,17}$'
    interpolationType: ENV_VAR
  Service:
    type: String
    description: The systemd unit that runs the member, or none.
    allowedPattern: '^[A-Za-z0-9][A-Za-z0-9:_.@-]{0,127}$'
    interpolationType: ENV_VAR
  Port:
    type: String
    description: The port on which the probers last reached the member, or else member.port.
    default: '0'
    allowedPattern: '^[0-9]{1,5}$'
    interpolationType: ENV_VAR
  Reached:
    type: String
    description: Whether the probers have reached the present process on Port. If not, the port that the host has recorded counts.
    default: 'no'
    allowedPattern: '^(yes|no)$'
    interpolationType: ENV_VAR
  Cluster:
    type: String
    description: The members' cluster name. With it, the host reports the member's backup configuration instead of its state.
    default: '-'
    allowedPattern: '^(-|[A-Za-z0-9][A-Za-z0-9:_.@-]{0,127})$'
    interpolationType: ENV_VAR
mainSteps:
  - action: aws:runShellScript
    name: askHost
    precondition:
      StringEquals: [platformType, Linux]
    inputs:
      timeoutSeconds: '10'
      runCommand:
        - ${file(infra/host/command-guard.sh)}
        - ${file(infra/host/processes.sh)}
        - ${file(infra/host/containers.sh)}
        - ${file(infra/host/owner.sh)}
        - ${file(infra/host/owner-unit.sh)}
        - ${file(infra/host/owner-container.sh)}
        - ${file(infra/host/owner-process.sh)}
        - ${file(infra/host/counters.sh)}
        - ${file(infra/host/client-protocol.sh)}
        - ${file(infra/host/member-config.sh)}
        - ${file(infra/host/can-restart.sh)}
        - ${file(infra/host/ask-host.sh)}
