# SSM command document. Parameters are data and never text of the script: environment variables, patterns besides.
schemaVersion: '2.2'
description: >-
  Quorate: reports whether this instance could kill, quarantine, stop and start its cluster member, and fence a peer. Changes nothing.
parameters:
  Hosts:
    type: String
    description: The instances that are meant.
    # SendCommand takes 50 at most.
    allowedPattern: '^i-[0-9a-f]{8,17}(,i-[0-9a-f]{8,17}){0,49}$'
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
    name: checkHost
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
        - ${file(infra/host/can-fence.sh)}
        - ${file(infra/host/can-quarantine.sh)}
        - ${file(infra/host/can-restart.sh)}
        - ${file(infra/host/boot-setting.sh)}
        - ${file(infra/host/watchdogs.sh)}
        - ${file(infra/host/check-host.sh)}
