[assembly: TestFramework("Orchestrator.Cluster.OrderedFramework", "Cluster")]
[assembly: TestCollectionOrderer("Orchestrator.Cluster.LongestFirst", "Cluster")]
