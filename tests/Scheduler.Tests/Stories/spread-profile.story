# The spread profile takes the emptiest node. A pod that names no profile of ours is left to its scheduler.
node n1 cpu=4
node n2 cpu=4
pod old on=n1 cpu=1
pod web cpu=1 profile=spread
pod odd cpu=1 profile=volcano
place
