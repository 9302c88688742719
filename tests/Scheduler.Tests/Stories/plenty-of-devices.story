# In an empty cluster the node with the most devices is used first, which keeps other nodes empty. A pod without
# devices takes a node without.
node small cpu=8 gpu=1
node plain cpu=16
node large cpu=32 gpu=4
pod g1 cpu=1 gpu=1
pod web cpu=1
pod g2 cpu=1 gpu=1
pod g3 cpu=1 gpu=1
place
