# Who may wake the loop, besides the schedule. All of these only make it look: see docs/notifications.md, "Trigger Quorate from an alarm".
Resources:
  # An alarm of this account and region may name the function as its action.
  AlarmsMayWake:
    Type: AWS::Lambda::Permission
    Properties:
      FunctionName: !GetAtt AlarmLambdaFunction.Arn
      Action: lambda:InvokeFunction
      Principal: lambda.alarms.cloudwatch.amazonaws.com
      SourceAccount: !Ref AWS::AccountId
      SourceArn: !Sub 'arn:${AWS::Partition}:cloudwatch:${AWS::Region}:${AWS::AccountId}:alarm:*'
  # So may a topic of this account that it is subscribed to.
  TopicsMayWake:
    Type: AWS::Lambda::Permission
    Properties:
      FunctionName: !GetAtt AlarmLambdaFunction.Arn
      Action: lambda:InvokeFunction
      Principal: sns.amazonaws.com
      SourceArn: !Sub 'arn:${AWS::Partition}:sns:${AWS::Region}:${AWS::AccountId}:*'
  # Alarms by name alone, so that a storm of others does not use up the account's Lambdas when they are needed.
  AlarmRule:
    Type: AWS::Events::Rule
    Properties:
      Description: Alarms that are named after this deployment went off
      EventPattern:
        source: [aws.cloudwatch]
        detail-type: [CloudWatch Alarm State Change]
        detail:
          alarmName: [{ prefix: '${self:service}-${sls:stage}-' }]
          state: { value: [ALARM] }
      Targets:
        - &alarm
          Id: alarm
          Arn: !GetAtt AlarmLambdaFunction.Arn
          RetryPolicy: { MaximumRetryAttempts: 0, MaximumEventAgeInSeconds: 60 }
  AlarmRuleMayWake:
    Type: AWS::Lambda::Permission
    Properties: &mayWake
      FunctionName: !GetAtt AlarmLambdaFunction.Arn
      Action: lambda:InvokeFunction
      Principal: events.amazonaws.com
      SourceArn: !GetAtt AlarmRule.Arn
  # Every instance of the region sends notices, and the next tick sees the same. This alias has no failure destination, so that a
  # mass termination, whose notices expire while the function is throttled, does not raise the alarm `undelivered`.
  NoticesAlias:
    Type: AWS::Lambda::Alias
    Properties:
      Name: notices
      Description: Takes notices of EC2, which may be dropped
      FunctionName: !Ref AlarmLambdaFunction
      FunctionVersion: $LATEST
  NoticesInvokeConfig:
    Type: AWS::Lambda::EventInvokeConfig
    DependsOn: NoticesAlias
    Properties:
      FunctionName: !Ref AlarmLambdaFunction
      Qualifier: notices
      MaximumRetryAttempts: 0
      MaximumEventAgeInSeconds: 60
  # EC2 takes an instance: looking at once gains most of the two minutes that a spot notice gives.
  NoticeRule:
    Type: AWS::Events::Rule
    Properties:
      Description: EC2 will take a spot instance
      EventPattern:
        source: [aws.ec2]
        detail-type: [EC2 Spot Instance Interruption Warning, EC2 Instance Rebalance Recommendation]
      Targets: [&notices { <<: *alarm, Arn: !Ref NoticesAlias }]
  NoticeRuleMayNotify:
    Type: AWS::Lambda::Permission
    Properties: { <<: *mayWake, FunctionName: !Ref NoticesAlias, SourceArn: !GetAtt NoticeRule.Arn }
  # The other states follow from these and tell nothing new.
  StopRule:
    Type: AWS::Events::Rule
    Properties:
      Description: An instance stops or is terminated
      EventPattern:
        source: [aws.ec2]
        detail-type: [EC2 Instance State-change Notification]
        detail: { state: [stopping, shutting-down] }
      Targets: [*notices]
  StopRuleMayNotify:
    Type: AWS::Lambda::Permission
    Properties: { <<: *mayWake, FunctionName: !Ref NoticesAlias, SourceArn: !GetAtt StopRule.Arn }
