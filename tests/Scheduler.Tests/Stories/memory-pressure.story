# A node that is short of memory refuses only pods without requests, whichever kind the scheduler sees first.
node n1 cpu=4 taint=node.kubernetes.io/memory-pressure:NoSchedule
pod a-running on=n1
pod b-requests cpu=100m
pod c-nothing
pod d-requests cpu=200m
place
