# SSM command document. Parameters are data and never text of the script: environment variables, patterns besides.
schemaVersion: '2.2'
description: >-
  Quorate: stops the cluster member on this instance in good order, proves it, and keeps it from starting again. Refuses
  what is late, meant for another instance, or older than an earlier order. Kills no process.
parameters:
  InstanceId:
    type: String
    description: The instance that is meant.
    allowedPattern: '^i-[0-9a-f]{8,17}$'
    interpolationType: ENV_VAR
  Fence:
    type: String
    description: Number of the eviction; a host refuses a lower one than it has seen.
    allowedPattern: '^[0-9]{1,15}$'
    interpolationType: ENV_VAR
  NotAfter:
    type: String
    description: Milliseconds since the epoch after which the order is refused.
    allowedPattern: '^[0-9]{13}$'
    interpolationType: ENV_VAR
  StopMs:
    type: String
    description: How long the member may take, in milliseconds, at most 15 minutes.
    allowedPattern: '^([0-9]{1,5}|[1-8][0-9]{5}|900000)$'
    interpolationType: ENV_VAR
  Service:
    type: String
    description: The systemd unit that runs the member, or none.
    allowedPattern: '^[A-Za-z0-9][A-Za-z0-9:_.@-]{0,127}$'
    interpolationType: ENV_VAR
  Port:
    type: String
    description: The port on which the probers last reached the member, or else member.port.
    allowedPattern: '^[0-9]{1,5}$'
    interpolationType: ENV_VAR
  Reached:
    type: String
    description: Whether the probers have reached the present process on Port. If not, the port that the host has recorded counts.
    default: 'no'
    allowedPattern: '^(yes|no)$'
    interpolationType: ENV_VAR
  CaptureMs:
    type: String
    description: How long evidence may be gathered before the stop, in milliseconds. The host allows at most 700.
    default: '0'
    allowedPattern: '^[0-9]{1,4}$'
    interpolationType: ENV_VAR
mainSteps:
  - action: aws:runShellScript
    name: stopMember
    precondition:
      StringEquals: [platformType, Linux]
    inputs:
      # The longest StopMs, and what comes before and after it.
      timeoutSeconds: '930'
      runCommand:
        - ${file(infra/host/command-guard.sh)}
        - ${file(infra/host/processes.sh)}
        - ${file(infra/host/containers.sh)}
        - ${file(infra/host/owner.sh)}
        - ${file(infra/host/owner-unit.sh)}
        - ${file(infra/host/owner-container.sh)}
        - ${file(infra/host/owner-process.sh)}
        - ${file(infra/host/quarantine-record.sh)}
        - ${file(infra/host/counters.sh)}
        - ${file(infra/host/evidence.sh)}
        - ${file(infra/host/capture.sh)}
        - ${file(infra/host/stop-member.sh)}
