# A complete fleet with the recommended settings of docs/tuning.md. `npm run sandbox` creates it, and `quorate init`
# adds Quorate's tags. docs/real-account.md says which parts have been run, and which have only been validated.
AWSTemplateFormatVersion: '2010-09-09'
Description: Three API servers that keep their sessions in Hazelcast, behind a load balancer, in a VPC of their own

Parameters:
  ClientAddress:
    Type: String
    Description: The only IPv4 address that the load balancer admits
    AllowedPattern: '(\d{1,3}\.){3}\d{1,3}'
  ZoneA: { Type: 'AWS::EC2::AvailabilityZone::Name' }
  ZoneB: { Type: 'AWS::EC2::AvailabilityZone::Name' }
  ZoneC: { Type: 'AWS::EC2::AvailabilityZone::Name' }
  EndsAt:
    Type: String
    Description: When Auto Scaling terminates all instances, such as 2030-01-31T18:00:00Z. If empty, they keep running
    Default: ''
  PermissionsBoundary:
    Type: String
    Description: The ARN of the permissions boundary for the instances' role, if the account requires one
    Default: ''
  Image:
    Type: AWS::SSM::Parameter::Value<AWS::EC2::Image::Id>
    Description: The public parameter that names the current image of Debian 12
    Default: /aws/service/debian/release/12/latest/amd64
  AgentVersion:
    Type: String
    Description: The version of the SSM agent, which Debian's image does not include
    Default: latest
    AllowedPattern: 'latest|[0-9.]+'
  AgentSha256:
    Type: String
    Description: The SHA-256 of that version's package. If empty, only HTTPS to AWS's own bucket protects the download
    Default: ''
    AllowedPattern: '([0-9a-f]{64})?'

Conditions:
  Ends: !Not [!Equals [!Ref EndsAt, '']]
  HasBoundary: !Not [!Equals [!Ref PermissionsBoundary, '']]

Resources:
  # The network. The instances get public addresses for their downloads and for SSM, which saves a NAT gateway.
  Vpc:
    Type: AWS::EC2::VPC
    Properties: { CidrBlock: 10.77.0.0/16, EnableDnsSupport: true, EnableDnsHostnames: true }
  Gateway:
    Type: AWS::EC2::InternetGateway
  GatewayAttachment:
    Type: AWS::EC2::VPCGatewayAttachment
    Properties: { VpcId: !Ref Vpc, InternetGatewayId: !Ref Gateway }
  Routes:
    Type: AWS::EC2::RouteTable
    Properties: { VpcId: !Ref Vpc }
  DefaultRoute:
    Type: AWS::EC2::Route
    DependsOn: GatewayAttachment
    Properties: { RouteTableId: !Ref Routes, DestinationCidrBlock: 0.0.0.0/0, GatewayId: !Ref Gateway }
  SubnetA:
    Type: AWS::EC2::Subnet
    Properties: { VpcId: !Ref Vpc, AvailabilityZone: !Ref ZoneA, CidrBlock: 10.77.1.0/24, MapPublicIpOnLaunch: true }
  SubnetB:
    Type: AWS::EC2::Subnet
    Properties: { VpcId: !Ref Vpc, AvailabilityZone: !Ref ZoneB, CidrBlock: 10.77.2.0/24, MapPublicIpOnLaunch: true }
  SubnetC:
    Type: AWS::EC2::Subnet
    Properties: { VpcId: !Ref Vpc, AvailabilityZone: !Ref ZoneC, CidrBlock: 10.77.3.0/24, MapPublicIpOnLaunch: true }
  RoutesA:
    Type: AWS::EC2::SubnetRouteTableAssociation
    Properties: { SubnetId: !Ref SubnetA, RouteTableId: !Ref Routes }
  RoutesB:
    Type: AWS::EC2::SubnetRouteTableAssociation
    Properties: { SubnetId: !Ref SubnetB, RouteTableId: !Ref Routes }
  RoutesC:
    Type: AWS::EC2::SubnetRouteTableAssociation
    Properties: { SubnetId: !Ref SubnetC, RouteTableId: !Ref Routes }

  # The instances admit only the load balancer and each other. Quorate's stack adds the rules for its probers.
  BalancerSecurity:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: The load balancer
      VpcId: !Ref Vpc
      SecurityGroupIngress: [{ IpProtocol: tcp, FromPort: 80, ToPort: 80, CidrIp: !Sub '${ClientAddress}/32' }]
  MemberSecurity:
    Type: AWS::EC2::SecurityGroup
    Properties:
      GroupDescription: The members
      VpcId: !Ref Vpc
  FromBalancer:
    Type: AWS::EC2::SecurityGroupIngress
    Properties:
      GroupId: !Ref MemberSecurity
      SourceSecurityGroupId: !Ref BalancerSecurity
      IpProtocol: tcp
      FromPort: 8080
      ToPort: 8080
  FromMembers:
    Type: AWS::EC2::SecurityGroupIngress
    Properties:
      GroupId: !Ref MemberSecurity
      SourceSecurityGroupId: !Ref MemberSecurity
      IpProtocol: tcp
      # A restarted member takes the next free port.
      FromPort: 5701
      ToPort: 5708

  Balancer:
    Type: AWS::ElasticLoadBalancingV2::LoadBalancer
    DependsOn: [DefaultRoute, RoutesA, RoutesB, RoutesC]
    Properties:
      Type: application
      Scheme: internet-facing
      Subnets: [!Ref SubnetA, !Ref SubnetB, !Ref SubnetC]
      SecurityGroups: [!Ref BalancerSecurity]
  Targets:
    Type: AWS::ElasticLoadBalancingV2::TargetGroup
    Properties:
      VpcId: !Ref Vpc
      Protocol: HTTP
      Port: 8080
      HealthCheckPath: /health
      HealthCheckIntervalSeconds: 5
      HealthCheckTimeoutSeconds: 2
      HealthyThresholdCount: 2
      UnhealthyThresholdCount: 2
      TargetGroupAttributes: [{ Key: deregistration_delay.timeout_seconds, Value: '60' }]
  Listener:
    Type: AWS::ElasticLoadBalancingV2::Listener
    Properties:
      LoadBalancerArn: !Ref Balancer
      Protocol: HTTP
      Port: 80
      DefaultActions: [{ Type: forward, TargetGroupArn: !Ref Targets }]

  MemberRole:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: '2012-10-17'
        Statement: [{ Effect: Allow, Principal: { Service: ec2.amazonaws.com }, Action: 'sts:AssumeRole' }]
      PermissionsBoundary: !If [HasBoundary, !Ref PermissionsBoundary, !Ref 'AWS::NoValue']
      # Quorate kills, fences and starts members through the SSM agent.
      ManagedPolicyArns: ['arn:aws:iam::aws:policy/AmazonSSMManagedInstanceCore']
      Policies:
        - PolicyName: hazelcast-discovery
          PolicyDocument:
            Version: '2012-10-17'
            Statement: [{ Effect: Allow, Action: 'ec2:DescribeInstances', Resource: '*' }]
        # The managed policy would let the instances read every parameter of the account.
        - PolicyName: no-parameters
          PolicyDocument:
            Version: '2012-10-17'
            Statement: [{ Effect: Deny, Action: ['ssm:GetParameter', 'ssm:GetParameters'], Resource: '*' }]
  MemberProfile:
    Type: AWS::IAM::InstanceProfile
    Properties: { Roles: [!Ref MemberRole] }

  Group:
    Type: AWS::AutoScaling::AutoScalingGroup
    DependsOn: [Listener, FromBalancer, FromMembers]
    Properties:
      AutoScalingGroupName: !Ref 'AWS::StackName'
      MinSize: '3'
      # A graceful replacement needs room for a spare.
      MaxSize: '4'
      VPCZoneIdentifier: [!Ref SubnetA, !Ref SubnetB, !Ref SubnetC]
      LaunchTemplate: { LaunchTemplateId: !Ref Launch, Version: !GetAtt Launch.LatestVersionNumber }
      TargetGroupARNs: [!Ref Targets]
      HealthCheckType: EC2
      HealthCheckGracePeriod: 600
  End:
    Type: AWS::AutoScaling::ScheduledAction
    Condition: Ends
    Properties: { AutoScalingGroupName: !Ref Group, StartTime: !Ref EndsAt, MinSize: 0, MaxSize: 0, DesiredCapacity: 0 }

  Launch:
    Type: AWS::EC2::LaunchTemplate
    Properties:
      LaunchTemplateData:
        ImageId: !Ref Image
        InstanceType: t3.small
        IamInstanceProfile: { Name: !Ref MemberProfile }
        SecurityGroupIds: [!Ref MemberSecurity]
        MetadataOptions: { HttpTokens: required }
        # cloud-init runs this script once, as root, and copies its output to the instance's console.
        UserData:
          Fn::Base64: !Sub |
            #!/bin/bash
            set -Eeuo pipefail
            trap 'echo "BOOT FAILED in line $LINENO: $BASH_COMMAND" >&2' ERR
            export DEBIAN_FRONTEND=noninteractive
            mkdir -p /opt/api
            cd /opt/api

            # apt checks each package against Debian's signed list. Another apt may hold its lock just after a boot.
            apt() { apt-get -qq -o DPkg::Lock::Timeout=120 -o Acquire::Retries=3 "$@"; }
            packages() {
              # The update fails once Debian has archived a source of the image, such as backports. The install decides.
              apt update || true
              # Quorate's host scripts need ss, nft for a fence, and the JDK's jcmd for a thread dump.
              apt install -y --no-install-recommends ca-certificates curl iproute2 nftables openjdk-17-jdk-headless >/dev/null
            }
            packages || { sleep 30; packages; }

            # A server that throttles may refuse, ask for a long wait, or send less than 100 kB a second.
            download() {
              curl -fsSL --retry 5 --retry-all-errors --retry-max-time 90 --connect-timeout 10 \
                --speed-limit 100000 --speed-time 20 -o "$1" "$2"
            }
            download agent.deb https://s3.${AWS::Region}.amazonaws.com/amazon-ssm-${AWS::Region}/${AgentVersion}/debian_amd64/amazon-ssm-agent.deb
            [ -z '${AgentSha256}' ] || echo '${AgentSha256}  agent.deb' | sha256sum --check
            # The package enables and starts the agent.
            apt install -y ./agent.deb >/dev/null
            # Maven Central throttles shared addresses. The checksum makes Google's mirror of it just as safe.
            jar=maven2/com/hazelcast/hazelcast/5.7.0/hazelcast-5.7.0.jar
            download hazelcast.jar "https://repo.maven.apache.org/$jar" ||
              download hazelcast.jar "https://maven-central.storage-download.googleapis.com/$jar"
            echo '241ec66cea8491787f68c3336f069ac463877af50bdb7676cd9d538f1940dc33  hazelcast.jar' | sha256sum --check

            cat >/opt/api/hazelcast.yaml <<'EOF'
            hazelcast:
              properties:
                hazelcast.max.no.heartbeat.seconds: 60
                hazelcast.shutdownhook.policy: GRACEFUL
                hazelcast.phone.home.enabled: false
              network:
                join:
                  aws:
                    enabled: true
                    tag-key: aws:autoscaling:groupName
                    tag-value: ${AWS::StackName}
              partition-group:
                enabled: true
                group-type: ZONE_AWARE
              map:
                default:
                  backup-count: 2
            EOF

            cat >/opt/api/Member.java <<'EOF'
            import com.hazelcast.core.Hazelcast;
            import com.hazelcast.core.HazelcastInstance;
            import com.hazelcast.map.IMap;
            import com.sun.net.httpserver.HttpExchange;
            import com.sun.net.httpserver.HttpServer;
            import java.io.IOException;
            import java.net.InetSocketAddress;
            import java.util.concurrent.Executors;

            /** PUT /sessions/ID stores a session, and GET /sessions/ID reads it on any server. */
            public class Member {
              static final HazelcastInstance hazelcast = Hazelcast.newHazelcastInstance();
              static final IMap<String, byte[]> sessions = hazelcast.getMap("sessions");

              public static void main(String[] args) throws IOException {
                HttpServer server = HttpServer.create(new InetSocketAddress(8080), 0);
                // The pool has no limit, so that requests that wait for a hung member cannot block the health check.
                server.setExecutor(Executors.newCachedThreadPool());
                // The health check depends on this member alone.
                server.createContext("/health", exchange -> respond(exchange, 200, new byte[0]));
                server.createContext("/sessions/", Member::serveSession);
                server.start();
              }

              static void serveSession(HttpExchange exchange) throws IOException {
                String id = exchange.getRequestURI().getPath();
                byte[] session = exchange.getRequestBody().readNBytes(4096);
                if (exchange.getRequestMethod().equals("PUT")) sessions.set(id, session);
                else session = sessions.get(id);
                respond(exchange, session == null ? 404 : 200, session == null ? new byte[0] : session);
              }

              static void respond(HttpExchange exchange, int status, byte[] body) throws IOException {
                try (exchange) {
                  // The sandbox takes its measurements from these two headers.
                  var cluster = hazelcast.getCluster();
                  exchange.getResponseHeaders().set("Member", cluster.getLocalMember().getAddress().getHost());
                  exchange.getResponseHeaders().set("Members", String.valueOf(cluster.getMembers().size()));
                  exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
                  exchange.getResponseBody().write(body);
                }
              }
            }
            EOF

            # The unit is not in /etc, where the mask that keeps a killed member down would have no effect. Idle
            # connections stay open for longer than the load balancer's 60 s, or it would answer some requests with 502.
            cat >/usr/lib/systemd/system/api-server.service <<'EOF'
            [Unit]
            Description=API server with an embedded Hazelcast member
            Wants=network-online.target
            After=network-online.target

            [Service]
            User=api
            ExecStart=java -Xmx512m -XX:MaxMetaspaceSize=256m -XX:+ExitOnOutOfMemoryError \
              --add-modules java.se --add-exports java.base/jdk.internal.ref=ALL-UNNAMED \
              --add-opens java.base/java.lang=ALL-UNNAMED --add-opens java.base/sun.nio.ch=ALL-UNNAMED \
              --add-opens java.management/sun.management=ALL-UNNAMED \
              --add-opens jdk.management/com.sun.management.internal=ALL-UNNAMED \
              -Djava.net.preferIPv4Stack=true -Dsun.net.httpserver.nodelay=true -Dsun.net.httpserver.idleInterval=75 \
              -Dhazelcast.config=/opt/api/hazelcast.yaml -Dhz.cluster-name=api \
              -cp /opt/api/hazelcast.jar /opt/api/Member.java
            Restart=always
            SuccessExitStatus=143
            StandardOutput=journal+console

            [Install]
            WantedBy=multi-user.target
            EOF

            useradd --system api
            systemctl enable --now api-server.service
            timeout 300 bash -c 'until curl -fs -m 2 -o /dev/null http://127.0.0.1:8080/health; do sleep 1; done'
            echo 'BOOT COMPLETE'

Outputs:
  Url: { Value: !Sub 'http://${Balancer.DNSName}' }
  TargetGroupArn: { Value: !Ref Targets }
