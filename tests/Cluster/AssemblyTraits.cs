// Three clusters at a time: one computes while the others wait. More would starve elections on two cores.
[assembly: CollectionBehavior(MaxParallelThreads = 3)]
[assembly: TestCollectionOrderer("Orchestrator.Cluster.LongestFirst", "Cluster")]
