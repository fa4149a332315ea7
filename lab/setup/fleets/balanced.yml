# The lab's fleet, allowed to act. What is not said here is the default that users get.
fleets:
  api:
    mode: act
    group: api-servers
    networks: [10.77.0.0/22] # the nodes'; the load balancer has subnets of its own
    member: { port: 5701, service: api-server.service, cluster: lab }
    application: { port: 8080, path: /health }
    memory: { port: 8080 }
    profile: balanced
    policy:
      restart: true # as `init` writes it
