# Quorate's stored state, and the SSM documents that it may run on hosts.
Resources:
  StateTable:
    Type: AWS::DynamoDB::Table
    # The table outlives the stack, because it holds evictions in progress and fencing tokens. A failed first deployment
    # deletes it, because it would block the next attempt.
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      # The CLI derives this name without a lookup.
      TableName: ${self:service}-${sls:stage}-state
      BillingMode: PAY_PER_REQUEST
      AttributeDefinitions: [{ AttributeName: pk, AttributeType: S }]
      KeySchema: [{ AttributeName: pk, KeyType: HASH }]
      TimeToLiveSpecification: { AttributeName: ttl, Enabled: true }
      PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true }
      SSESpecification: { SSEEnabled: true }
      # The CLI finds the bucket by this tag, even after the stack is removed.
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
      # Recordings are kept as long as the history keeps an incident.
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
      # An update becomes the default version at once, and keeps the name that IAM policies refer to.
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
  QuarantineDocument:
    Type: AWS::SSM::Document
    Properties:
      Name: ${self:service}-${sls:stage}-quarantine-member
      DocumentType: Command
      DocumentFormat: JSON
      TargetType: /AWS::EC2::Instance
      UpdateMethod: NewVersion
      Content: ${file(infra/host/quarantine-member.yml)}
  AskDocument:
    Type: AWS::SSM::Document
    Properties:
      Name: ${self:service}-${sls:stage}-ask-host
      DocumentType: Command
      DocumentFormat: JSON
      TargetType: /AWS::EC2::Instance
      UpdateMethod: NewVersion
      Content: ${file(infra/host/ask-host.yml)}
  # Operators run this document with `quorate rehearse`. No function may run it.
  HangDocument:
    Type: AWS::SSM::Document
    Properties:
      Name: ${self:service}-${sls:stage}-hang-member
      DocumentType: Command
      DocumentFormat: JSON
      TargetType: /AWS::EC2::Instance
      UpdateMethod: NewVersion
      Content: ${file(infra/host/hang-member.yml)}
  # The read-only document of `quorate doctor`.
  CheckDocument:
    Type: AWS::SSM::Document
    Properties:
      Name: ${self:service}-${sls:stage}-check-host
      DocumentType: Command
      DocumentFormat: JSON
      TargetType: /AWS::EC2::Instance
      UpdateMethod: NewVersion
      Content: ${file(infra/host/check-host.yml)}
  # The read-only document of `quorate audit` and of the daily audit.
  ReadDocument:
    Type: AWS::SSM::Document
    Properties:
      Name: ${self:service}-${sls:stage}-read-member
      DocumentType: Command
      DocumentFormat: JSON
      TargetType: /AWS::EC2::Instance
      UpdateMethod: NewVersion
      Content: ${file(infra/host/read-member.yml)}
