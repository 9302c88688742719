namespace Orchestrator.Contracts.Backups;

/// <summary>What a restore and the status say of a copy.</summary>
public static class CopyNotice
{
    public const string Text =
        "This cluster is a copy. Its pods reach only each other. It writes no backups, sends no alerts, orders no\n"
        + "certificates, announces no addresses and starts no CronJobs. `orch cluster activate` makes it the real one.";
}
