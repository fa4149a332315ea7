# The triggers that may invoke the controller besides its schedule. A trigger only starts a probe round: see
# docs/notifications.md, "Trigger Quorate from an alarm".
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
  # An SNS topic of this account may invoke the function through a subscription.
  TopicsMayWake:
    Type: AWS::Lambda::Permission
    Properties:
      FunctionName: !GetAtt AlarmLambdaFunction.Arn
      Action: lambda:InvokeFunction
      Principal: sns.amazonaws.com
      SourceArn: !Sub 'arn:${AWS::Partition}:sns:${AWS::Region}:${AWS::AccountId}:*'
  # Alarms are matched by name, so that a flood of other alarms cannot use up the account's Lambda concurrency.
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
  # EC2's notices arrive through this alias, which has no failure destination. Every instance of the region sends notices, so in a
  # mass termination many expire while the function is throttled. That must not raise the alarm `undelivered`: a lost notice does
  # no harm, because the next tick reads the same state from EC2.
  NoticesAlias:
    Type: AWS::Lambda::Alias
    Properties:
      Name: notices
      Description: Takes notices of EC2, which may be dropped
      FunctionName: !Ref AlarmLambdaFunction
      FunctionVersion: $LATEST
  NoticesInvokeConfig:
    Type: AWS::Lambda::EventInvokeConfig
    # Lambda can reject an update of a function while another is in progress, so this invoke configuration is
    # created after the configuration of the alias `checks`.
    DependsOn: [NoticesAlias, AlarmChecksInvokeConfig]
    Properties:
      FunctionName: !Ref AlarmLambdaFunction
      Qualifier: notices
      MaximumRetryAttempts: 0
      MaximumEventAgeInSeconds: 60
  # A Spot interruption warning comes two minutes before EC2 takes the instance. Starting the controller at once leaves it most
  # of that time.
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
  # This rule matches only `stopping` and `shutting-down`. The states `stopped` and `terminated` follow them, and add no information.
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
