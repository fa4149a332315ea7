# What the grid accepts. Any other finding fails it, and so does a listed story that no longer has its finding.

stall-beside-a-second-fault:
  finding: "long-outage"
  reason: >-
    A stalled member may hold a last copy, or its stall may have moved from the last victim. Quorate can end the
    outage only by a kill, so it pages and waits for a person.
  stories: |
    init,elb/3 pause90@2,hang@2,crash@2,cut90@2,reboot@2 stuck@1 2,act+1
    */3 pause330@2,vanish@2 stuck@1 2,act+1
    init/3 stuck@2 pause90@1,pause330@1,hang@1,crash@1,vanish@1,cut90@1,reboot@1 2
    */3 stuck@2 stuck@1 *
    init,elb/3 spot@2 stuck@1 40,remedy+18
    init,elb/5 pause90@2,pause330@2,hang@2,crash@2,vanish@2,reboot@2 stuck@3 2,act+1
    init/5 stuck@2 pause90@3,pause330@3,hang@3,crash@3,vanish@3,cut90@3,reboot@3 2
    */5 stuck@2 stuck@3 *
    init,elb/5 cut90@2 stuck@3 2,40,act+1
    init,elb/5 spot@2 stuck@3 40,remedy+18
    elb/3 stuck@2 pause90@1,crash@1,reboot@1 2,act+1
    elb,recommended/3 stuck@2 pause330@1,hang@1,vanish@1,cut90@1 2,act+1
    elb/5 stuck@2 pause90@3,pause330@3,hang@3,crash@3,vanish@3,reboot@3 2,act+1
    elb,recommended/5 stuck@2 cut90@3 2,act+1

last-copy-ended:
  finding: "destroys-more"
  reason: >-
    Two members fail before new backups are made. Quorate ends one of them, before it can see the second failure or
    after the wait for a last copy. Without Quorate, that member would have kept its entries.
  stories: |
    init,elb/3 pause330@2 pause330@1,hang@1,crash@1,vanish@1,reboot@1 2,act+1
    init,elb/3 hang@2,crash@2,vanish@2,reboot@2 pause330@1 2,act+1
    init/3 stuck@2 pause330@1,hang@1,crash@1,vanish@1,reboot@1 act+1
    init/3 reboot@2 pause90@1 act+1
    init,elb/5 pause330@2 pause90@3,pause330@3,hang@3,crash@3,vanish@3,reboot@3 2,act+1
    init,elb/5 hang@2,crash@2,vanish@2 pause90@3,pause330@3 2,act+1
    init/5 stuck@2 pause90@3,pause330@3,hang@3,crash@3,vanish@3,reboot@3 act+1
    init,elb/5 reboot@2 pause90@3 2,act+1
    init/5 reboot@2 pause330@3 2,act+1
    elb/5 reboot@2 pause330@3 act+1

successor-in-the-cut-zone:
  finding: "worse: loses more sessions"
  reason: >-
    The successor joins in the zone of another member, and Hazelcast's default placement puts both copies of some
    entries there. That zone is then cut off until it merges back. The twin has no successor yet. Nothing is
    destroyed.
  stories: |
    init/5 vanish@2,spot@2 cut90@3 150
