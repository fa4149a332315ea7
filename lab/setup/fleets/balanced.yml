# The lab's fleet, in act mode. Omitted settings have the defaults that users get.
fleets:
  api:
    mode: act
    group: api-servers
    networks: [10.77.0.0/22] # the members' subnets; the load balancer has its own
    member: { port: 5701, service: api-server.service, cluster: lab }
    application: { port: 8080, path: /health }
    memory: { port: 8080 }
    profile: balanced
