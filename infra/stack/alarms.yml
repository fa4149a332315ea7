# The alarm for the deployment as a whole. The alarms for fleets and probers are in infra/stack/alarms.cjs.
Resources:
  # Fires on a failed invocation, an undelivered tick or an expired event. Purge the queue after reading its messages.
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
  # A failed email raises the alarm above, which needs neither the state machine nor its role. A separate alarm would
  # add a tenth to the cost of a fleet in low-cost mode.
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
