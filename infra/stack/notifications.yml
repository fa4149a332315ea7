# The event bus, and the notification channels for operators and programs.
Resources:
  Bus:
    Type: AWS::Events::EventBus
    Properties:
      Name: ${self:service}-${sls:stage}
      Description: What Quorate saw and did, source quorate
  # Permission to publish here is enough to report a failover that never happened. Any role in the account with
  # events:PutEvents could do so; an explicit Deny overrides that.
  BusPolicy:
    Type: AWS::Events::EventBusPolicy
    Properties:
      EventBusName: !Ref Bus
      StatementId: WatchersAlone
      Statement:
        Effect: Deny
        Principal: { AWS: '*' }
        Action: events:PutEvents
        Resource: !GetAtt Bus.Arn
        Condition: { ArnNotEquals: { aws:PrincipalArn: '${file(infra/stack/fleets.cjs):watchers}' } }
  # To subscribe an email address, a chat or a pager: aws sns subscribe --topic-arn (output PeopleTopic) ...
  PeopleTopic:
    Type: AWS::SNS::Topic
    Properties:
      DisplayName: Quorate
  PeopleTopicPolicy:
    Type: AWS::SNS::TopicPolicy
    Properties:
      Topics: [!Ref PeopleTopic]
      PolicyDocument:
        Version: '2012-10-17'
        Statement:
          # Only the mail role and alarms may publish. Otherwise any role in the account with sns:Publish could notify
          # operators.
          - Sid: NoPerson
            Effect: Deny
            Principal: { AWS: '*' }
            Action: sns:Publish
            Resource: !Ref PeopleTopic
            Condition:
              Bool: { aws:PrincipalIsAWSService: 'false' }
              ArnNotEquals: { aws:PrincipalArn: !GetAtt MailRole.Arn }
          - Sid: OurAlarms
            Effect: Allow
            Principal: { Service: cloudwatch.amazonaws.com }
            Action: sns:Publish
            Resource: !Ref PeopleTopic
            Condition:
              StringEquals: { aws:SourceAccount: !Ref AWS::AccountId }
              ArnLike: { aws:SourceArn: !Sub 'arn:${AWS::Partition}:cloudwatch:${AWS::Region}:${AWS::AccountId}:alarm:${self:service}-${sls:stage}-*' }
  PeopleRule:
    Type: AWS::Events::Rule
    Properties:
      Description: What people should hear of
      EventBusName: !Ref Bus
      EventPattern: { source: [quorate], detail-type: [Message] }
      Targets:
        - Id: people
          Arn: !GetAtt Mail.Arn
          RoleArn: !GetAtt PeopleRole.Arn
          DeadLetterConfig: { Arn: !GetAtt DeadLetters.Arn }
  # Formats emails. EventBridge alone would send them without a subject, and with each line in quotation marks.
  Mail:
    Type: AWS::StepFunctions::StateMachine
    Properties:
      StateMachineName: ${self:service}-${sls:stage}-mail
      RoleArn: !GetAtt MailRole.Arn
      Definition:
        Comment: Publishes a message to people, with its subject
        StartAt: Mail
        States:
          Mail:
            Type: Task
            Resource: !Sub 'arn:${AWS::Partition}:states:::sns:publish'
            Parameters:
              TopicArn: !Ref PeopleTopic
              Subject.$: $.detail.subject
              Message.$: $.detail.text
              # For filter policies, and for pairing a page with its recovery. Every release sends these fields: a
              # missing one would fail the execution.
              MessageAttributes:
                fleet: { DataType: String, StringValue.$: $.detail.fleet }
                mode: { DataType: String, StringValue.$: $.detail.mode }
                moment: { DataType: String, StringValue.$: $.detail.moment }
                severity: { DataType: String, StringValue.$: $.detail.severity }
                incident: { DataType: String, StringValue.$: $.detail.incident }
                alert: { DataType: String, StringValue.$: $.detail.page.dedup_key }
            # Retries for five minutes.
            Retry: [{ ErrorEquals: [States.ALL], IntervalSeconds: 5, BackoffRate: 2, MaxAttempts: 6 }]
            End: true
  # Whole events as JSON, for programs: aws sns subscribe --topic-arn (output EventsTopic) ...
  EventsTopic:
    Type: AWS::SNS::Topic
    Properties:
      DisplayName: Quorate events
  EventsTopicPolicy:
    Type: AWS::SNS::TopicPolicy
    Properties:
      Topics: [!Ref EventsTopic]
      PolicyDocument:
        Version: '2012-10-17'
        Statement:
          # Without this, any role of the account with sns:Publish could forge an event.
          - Sid: NoPerson
            Effect: Deny
            Principal: { AWS: '*' }
            Action: sns:Publish
            Resource: !Ref EventsTopic
            Condition:
              ArnNotEquals: { aws:PrincipalArn: !GetAtt PeopleRole.Arn }
  EventsRule:
    Type: AWS::Events::Rule
    Properties:
      Description: Events for programs that subscribe to a topic
      EventBusName: !Ref Bus
      # Member condition events are too frequent, and notifications for operators have their own topic.
      EventPattern: { source: [quorate], detail-type: [{ anything-but: [NodeConditionChanged, Message, AlertResolved] }] }
      Targets: [{ Id: events, Arn: !Ref EventsTopic, RoleArn: !GetAtt PeopleRole.Arn }]
  # Failed invocations, and ticks that the scheduler could not deliver. The queue is normally empty.
  DeadLetters:
    Type: AWS::SQS::Queue
    Properties:
      SqsManagedSseEnabled: true
      # The SQS maximum: 14 days.
      MessageRetentionPeriod: 1209600
