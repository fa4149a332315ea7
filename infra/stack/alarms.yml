# The alarm of the deployment as a whole; those of fleets and probers come from infra/stack/alarms.cjs.
Resources:
  # An invocation that failed, a tick that could not be delivered, an event that grew too old. Who has read them empties it.
  UndeliveredAlarm:
    Type: AWS::CloudWatch::Alarm
    Properties:
      AlarmName: ${self:service}-${sls:stage}-undelivered
      AlarmDescription: '[${self:service}-${sls:stage}] Invocations failed, or messages were not delivered. docs/runbook.md, "undelivered"'
      Namespace: AWS/SQS
      MetricName: ApproximateNumberOfMessagesVisible
      Dimensions: [{ Name: QueueName, Value: !GetAtt DeadLetters.QueueName }]
      Statistic: Maximum
      ComparisonOperator: GreaterThanOrEqualToThreshold
      Threshold: 1
      Period: 300
      EvaluationPeriods: 1
      TreatMissingData: notBreaching
      AlarmActions: [!Ref PeopleTopic]
      OKActions: [!Ref PeopleTopic]
  # A mail that could not be published raises the alarm above, which needs neither the state machine nor its role. An alarm of its own
  # would add a tenth to the cost of a frugal fleet.
  MailFailedRule:
    Type: AWS::Events::Rule
    Properties:
      Description: Puts mails that could not be published into the dead-letter queue
      EventPattern:
        source: [aws.states]
        detail-type: [Step Functions Execution Status Change]
        detail:
          stateMachineArn: [!GetAtt Mail.Arn]
          status: [FAILED, TIMED_OUT, ABORTED]
      Targets: [{ Id: dead-letters, Arn: !GetAtt DeadLetters.Arn }]
