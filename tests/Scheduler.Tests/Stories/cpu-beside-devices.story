# A pod without devices goes where CPU is spare, although another node is in use: there it would starve the devices.
node dense cpu=32 gpu=8
node roomy cpu=64 gpu=1
pod train on=dense cpu=4 gpu=1
pod batch cpu=24
place
