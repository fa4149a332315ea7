# What Quorate remembers, and the documents it may run on hosts.
Resources:
  StateTable:
    Type: AWS::DynamoDB::Table
    # A lost table forgets evictions in flight and fence numbers: it outlives the stack. But not a first deployment that fails: it would
    # stand in the way of the next one.
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      # The name that the command line knows by itself.
      TableName: ${self:service}-${sls:stage}-state
      BillingMode: PAY_PER_REQUEST
      AttributeDefinitions: [{ AttributeName: pk, AttributeType: S }]
      KeySchema: [{ AttributeName: pk, KeyType: HASH }]
      TimeToLiveSpecification: { AttributeName: ttl, Enabled: true }
      PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true }
      SSESpecification: { SSEEnabled: true }
      # The command line finds the bucket by this tag, also after the stack is removed.
      Tags: [{ Key: 'quorate:recordings', Value: !Ref Recordings }]
  # The flight recorder. CloudFormation names the bucket, so a retained one never blocks the next deploy.
  Recordings:
    Type: AWS::S3::Bucket
    # Retained as the table is; `quorate remove --state` deletes both.
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      PublicAccessBlockConfiguration:
        { BlockPublicAcls: true, BlockPublicPolicy: true, IgnorePublicAcls: true, RestrictPublicBuckets: true }
      BucketEncryption:
        ServerSideEncryptionConfiguration: [{ ServerSideEncryptionByDefault: { SSEAlgorithm: AES256 } }]
      # As long as the history keeps an incident.
      LifecycleConfiguration:
        Rules: [{ Id: expire, Status: Enabled, ExpirationInDays: 90 }]
  RecordingsPolicy:
    Type: AWS::S3::BucketPolicy
    Properties:
      Bucket: !Ref Recordings
      PolicyDocument:
        Version: '2012-10-17'
        Statement:
          - Sid: TlsOnly
            Effect: Deny
            Principal: '*'
            Action: s3:*
            Resource: [!GetAtt Recordings.Arn, !Sub '${Recordings.Arn}/*']
            Condition: { Bool: { aws:SecureTransport: false } }
  KillDocument:
    Type: AWS::SSM::Document
    Properties:
      Name: ${self:service}-${sls:stage}-kill-member
      DocumentType: Command
      DocumentFormat: JSON
      TargetType: /AWS::EC2::Instance
      # A change becomes the default version at once; the name, which IAM knows, stays.
      UpdateMethod: NewVersion
      Content: ${file(infra/host/kill-member.yml)}
  FenceDocument:
    Type: AWS::SSM::Document
    Properties:
      Name: ${self:service}-${sls:stage}-fence-peer
      DocumentType: Command
      DocumentFormat: JSON
      TargetType: /AWS::EC2::Instance
      UpdateMethod: NewVersion
      Content: ${file(infra/host/fence-peer.yml)}
  StopDocument:
    Type: AWS::SSM::Document
    Properties:
      Name: ${self:service}-${sls:stage}-stop-member
      DocumentType: Command
      DocumentFormat: JSON
      TargetType: /AWS::EC2::Instance
      UpdateMethod: NewVersion
      Content: ${file(infra/host/stop-member.yml)}
  StartDocument:
    Type: AWS::SSM::Document
    Properties:
      Name: ${self:service}-${sls:stage}-start-member
      DocumentType: Command
      DocumentFormat: JSON
      TargetType: /AWS::EC2::Instance
      UpdateMethod: NewVersion
      Content: ${file(infra/host/start-member.yml)}
  AskDocument:
    Type: AWS::SSM::Document
    Properties:
      Name: ${self:service}-${sls:stage}-ask-host
      DocumentType: Command
      DocumentFormat: JSON
      TargetType: /AWS::EC2::Instance
      UpdateMethod: NewVersion
      Content: ${file(infra/host/ask-host.yml)}
  # People run it: `quorate rehearse`. No function may.
  HangDocument:
    Type: AWS::SSM::Document
    Properties:
      Name: ${self:service}-${sls:stage}-hang-member
      DocumentType: Command
      DocumentFormat: JSON
      TargetType: /AWS::EC2::Instance
      UpdateMethod: NewVersion
      Content: ${file(infra/host/hang-member.yml)}
  # `quorate doctor`. It changes nothing.
  CheckDocument:
    Type: AWS::SSM::Document
    Properties:
      Name: ${self:service}-${sls:stage}-check-host
      DocumentType: Command
      DocumentFormat: JSON
      TargetType: /AWS::EC2::Instance
      UpdateMethod: NewVersion
      Content: ${file(infra/host/check-host.yml)}
  # `quorate audit`, and once a day the function for alarms.
  ReadDocument:
    Type: AWS::SSM::Document
    Properties:
      Name: ${self:service}-${sls:stage}-read-member
      DocumentType: Command
      DocumentFormat: JSON
      TargetType: /AWS::EC2::Instance
      UpdateMethod: NewVersion
      Content: ${file(infra/host/read-member.yml)}
