# What the grid accepts. Any other finding fails it, and so does a listed story that no longer has its finding.

stall-after-a-stall:
  finding: "long-outage"
  reason: >-
    A member stalls soon after another stalled one was taken out. The stall may have moved with the data, so Quorate
    takes no second member out. It pages, and waits for a person.
  stories: |
    */3 stuck@2 stuck@1 40,150,remedy+18
    */5 stuck@2 stuck@3 40,150,remedy+18
    init/3 stuck@2 stuck@1 act+1
    init/5 stuck@2 stuck@3 act+1

successor-in-the-cut-zone:
  finding: "worse: loses more sessions"
  reason: >-
    The successor joins in the zone of another member, and Hazelcast's default placement puts both copies of some
    entries there. That zone is then cut off until it merges back. The twin has no successor yet. Nothing is
    destroyed.
  stories: |
    init/5 vanish@2,spot@2 cut90@3 150
