# SSM command document. Parameters are data and never text of the script: environment variables, patterns besides.
schemaVersion: '2.2'
description: >-
  Quorate: makes this host refuse peers of its cluster member, or stop refusing them, and proves it. Refuses what is late,
  meant for other instances, older than an earlier order, aimed at an address that a host needs, or more than a minority.
  Ends by itself within 10 minutes.
parameters:
  Action:
    type: String
    description: fence, or lift.
    allowedPattern: '^(fence|lift)$'
    interpolationType: ENV_VAR
  Hosts:
    type: String
    description: The instances that are meant.
    # SendCommand takes 50 at most.
    allowedPattern: '^i-[0-9a-f]{8,17}(,i-[0-9a-f]{8,17}){0,49}$'
    interpolationType: ENV_VAR
  PeerId:
    type: String
    description: The instance that is refused.
    allowedPattern: '^i-[0-9a-f]{8,17}$'
    interpolationType: ENV_VAR
  PeerAddress:
    type: String
    description: Its private IPv4 address.
    allowedPattern: '^([0-9]{1,3}[.]){3}[0-9]{1,3}$'
    interpolationType: ENV_VAR
  OtherAddresses:
    type: String
    description: Its other IPv4 addresses, on all network interfaces and public ones too. Its member may be known by one of them.
    default: none
    allowedPattern: '^(none|([0-9]{1,3}[.]){3}[0-9]{1,3}(,([0-9]{1,3}[.]){3}[0-9]{1,3}){0,15})$'
    interpolationType: ENV_VAR
  MorePeers:
    type: String
    description: Further peers, separated by slashes. Each has its PeerId, Fence, PeerAddress and OtherAddresses, separated by commas.
    default: none
    allowedPattern: '^(none|i-[0-9a-f]{8,17},[0-9.,]+(/i-[0-9a-f]{8,17},[0-9.,]+)*)$'
    interpolationType: ENV_VAR
  Fence:
    type: String
    description: Number of the eviction; a host refuses a lower one than it has seen for this peer.
    allowedPattern: '^[0-9]{1,15}$'
    interpolationType: ENV_VAR
  NotAfter:
    type: String
    description: Milliseconds since the epoch after which the order is refused.
    allowedPattern: '^[0-9]{13}$'
    interpolationType: ENV_VAR
  Until:
    type: String
    description: Milliseconds since the epoch when the fence ends by itself, 10 minutes ahead at most; 0 to lift it.
    allowedPattern: '^(0|[0-9]{13})$'
    interpolationType: ENV_VAR
  Seats:
    type: String
    description: Members that the fleet is made of; a host never refuses more than a minority of them.
    allowedPattern: '^[0-9]{1,4}$'
    interpolationType: ENV_VAR
  Networks:
    type: String
    description: Blocks that hold the fleet's instances; no address outside them is refused.
    allowedPattern: '^([0-9]{1,3}[.]){3}[0-9]{1,3}/[0-9]{1,2}(,([0-9]{1,3}[.]){3}[0-9]{1,3}/[0-9]{1,2}){0,63}$'
    interpolationType: ENV_VAR
  Service:
    type: String
    description: The systemd unit that runs the member, or none.
    allowedPattern: '^[A-Za-z0-9][A-Za-z0-9:_.@-]{0,127}$'
    interpolationType: ENV_VAR
  Port:
    type: String
    description: The port the members listen on.
    allowedPattern: '^[0-9]{1,5}$'
    interpolationType: ENV_VAR
mainSteps:
  - action: aws:runShellScript
    name: fencePeer
    precondition:
      StringEquals: [platformType, Linux]
    inputs:
      # Each of three ways may wait for its proof, at most about 25 s together.
      timeoutSeconds: '60'
      runCommand:
        - ${file(infra/host/command-guard.sh)}
        - ${file(infra/host/namespaces.sh)}
        - ${file(infra/host/fence-methods.sh)}
        - ${file(infra/host/fence-peer.sh)}
