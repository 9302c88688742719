namespace Orchestrator.Provisioning;

/// <summary>What a command will do. With any problem it does nothing.</summary>
public sealed record Plan(
    IReadOnlyList<PlanStep> Steps,
    IReadOnlyList<string> Problems,
    IReadOnlyList<string> Warnings
);

public sealed record PlanStep(StepKind Kind, Host Host, string Description)
{
    /// <summary>The configuration to check or write.</summary>
    public HostConfig? Config { get; init; }
}

/// <summary>In the order in which <c>orch cluster up</c> runs them.</summary>
public enum StepKind
{
    Install,
    Check,
    Create,
    Start,

    /// <summary>Only waits for the host to be healthy.</summary>
    Verify,

    /// <summary>Changes options that matter only at a first start, so without a restart.</summary>
    WriteConfig,
    Reconfigure,
    Join,
    Upgrade,
    Rollback,
    Reboot,
}
