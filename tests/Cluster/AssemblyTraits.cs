// Two clusters at a time: one computes while the other waits. More would starve elections on two cores.
[assembly: CollectionBehavior(MaxParallelThreads = 2)]
[assembly: TestCollectionOrderer("Orchestrator.Cluster.LongestFirst", "Cluster")]
