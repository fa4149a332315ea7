# SSM command document. Parameters are data and never text of the script: environment variables, patterns besides.
schemaVersion: '2.2'
description: >-
  Quorate: prints how the JVM and the Hazelcast member on this instance are set up, and what the host can do. Changes nothing. Prints numbers
  and single words of settings that are known by name, and nothing else of command lines, environments and configurations.
parameters:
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
  Cluster:
    type: String
    description: The members' cluster name, with which a member lets clients in.
    allowedPattern: '^[A-Za-z0-9][A-Za-z0-9:_.@-]{0,127}$'
    interpolationType: ENV_VAR
mainSteps:
  - action: aws:runShellScript
    name: readMember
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
        - ${file(infra/host/counters.sh)}
        - ${file(infra/host/can-fence.sh)}
        - ${file(infra/host/boot-setting.sh)}
        - ${file(infra/host/watchdogs.sh)}
        - ${file(infra/host/client-protocol.sh)}
        - ${file(infra/host/member-config.sh)}
        - ${file(infra/host/read-member.sh)}
