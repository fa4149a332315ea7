# SSM command document. Parameters are data and never text of the script: environment variables, patterns besides.
schemaVersion: '2.2'
description: >-
  Quorate: suspends the cluster member on this instance and resets its connections, so that it leaves the cluster and keeps
  its data; or renews or releases that quarantine. Refuses what is late, meant for another instance, or older than an earlier order.
parameters:
  Mode:
    type: String
    description: Whether to begin a quarantine, to check and restore it, or to release the member.
    allowedPattern: '^(begin|renew|release)$'
    interpolationType: ENV_VAR
  InstanceId:
    type: String
    description: The instance that is meant.
    allowedPattern: '^i-[0-9a-f]{8,17}$'
    interpolationType: ENV_VAR
  Fence:
    type: String
    description: Number of the quarantine; a host refuses a lower one than it has seen.
    allowedPattern: '^[0-9]{1,15}$'
    interpolationType: ENV_VAR
  NotAfter:
    type: String
    description: Milliseconds since the epoch after which the order is refused.
    allowedPattern: '^[0-9]{13}$'
    interpolationType: ENV_VAR
  StartedBefore:
    type: String
    description: Milliseconds since the epoch; a process that started later is not the one that misbehaved. A release needs none.
    default: '0'
    allowedPattern: '^(0|[0-9]{13})$'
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
    description: How long evidence may be gathered before the process is suspended, in milliseconds.
    default: '0'
    allowedPattern: '^[0-9]{1,4}$'
    interpolationType: ENV_VAR
  IfSilentAt:
    type: String
    description: Milliseconds since the epoch; the host waits until then, and suspends only a member that is silent. 0 suspends it at once.
    default: '0'
    allowedPattern: '^(0|[0-9]{13})$'
    interpolationType: ENV_VAR
  SentAt:
    type: String
    description: With IfSilentAt, the sender's time. A host whose clock is wrong then still does not act early.
    default: '0'
    allowedPattern: '^(0|[0-9]{13})$'
    interpolationType: ENV_VAR
mainSteps:
  - action: aws:runShellScript
    name: quarantineMember
    precondition:
      StringEquals: [platformType, Linux]
    inputs:
      timeoutSeconds: '40'
      runCommand:
        - ${file(infra/host/command-guard.sh)}
        - ${file(infra/host/processes.sh)}
        - ${file(infra/host/containers.sh)}
        - ${file(infra/host/owner.sh)}
        - ${file(infra/host/owner-unit.sh)}
        - ${file(infra/host/owner-container.sh)}
        - ${file(infra/host/owner-process.sh)}
        - ${file(infra/host/newer-process.sh)}
        - ${file(infra/host/counters.sh)}
        - ${file(infra/host/evidence.sh)}
        - ${file(infra/host/capture.sh)}
        - ${file(infra/host/witness.sh)}
        - ${file(infra/host/watchdogs.sh)}
        - ${file(infra/host/namespaces.sh)}
        - ${file(infra/host/can-quarantine.sh)}
        - ${file(infra/host/quarantine-record.sh)}
        - ${file(infra/host/quarantine-network.sh)}
        - ${file(infra/host/quarantine-systemd.sh)}
        - ${file(infra/host/quarantine-end.sh)}
        - ${file(infra/host/quarantine-member.sh)}
