using System.Globalization;
using Orchestrator.Compose.Syntax;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Compose.Conversion;

/// <summary>What kind of workload a service is. It reports nothing, so it is safe for services that are not selected.</summary>
/// <param name="awaited">The conditions that other services wait for.</param>
sealed class ServiceShape(Setting source, IReadOnlyList<string?> awaited)
{
    public const string Started = "service_started",
        Healthy = "service_healthy",
        Completed = "service_completed_successfully";

    public Setting Source => source;

    public Setting Deploy => source["deploy"];

    public string Name => source.Name;

    public string ObjectName => ComposeNames.ObjectName(Name);

    /// <summary>It keeps the pod template of release 0.2.</summary>
    public bool IsLegacy { get; init; }

    public bool IsInStack { get; init; }

    public bool IsOneOff { get; init; }

    /// <summary>It runs at the times of its <c>x-schedule</c>, which only <c>orch deploy</c> follows.</summary>
    public bool IsScheduled { get; init; }

    /// <summary>Each replica needs its number, for a volume or a variable.</summary>
    public bool HasSlots { get; init; }

    /// <summary>Whether it restarts and is health-checked as under Swarm. <c>restart</c> is a key that only Compose reads.</summary>
    public bool IsSwarm =>
        !IsLegacy
        && (
            Deploy["restart_policy"].Exists
            || Deploy["update_config"].Exists
            || (source["restart"].Text is null && (IsInStack || Deploy["replicas"].Exists))
        );

    public string? NetworkOwner =>
        source.Node.Get("network_mode").Text()?.Split(':') is ["service", var name] ? name : null;

    public bool IsGlobal => Deploy["mode"].Text is "global" or "global-job";

    public bool IsJobMode => Deploy["mode"].Text is "replicated-job" or "global-job";

    public int Replicas => (int)(((long?[])[Deploy["replicas"].Integer, source["scale"].Integer]).Max() ?? 1);

    public bool MustComplete => IsJobMode || IsOneOff || awaited.Contains(Completed);

    /// <summary>Swarm's policy wins over Compose's, as in Compose.</summary>
    public Setting RestartSetting =>
        Deploy["restart_policy"]["condition"] is { Text: not null } swarm ? swarm : source["restart"];

    /// <summary>Null if the file says nothing, or nothing valid.</summary>
    public Restart? Restart =>
        RestartSetting.Text?.Split(':') switch
        {
            ["no" or "none" or "false"] => Conversion.Restart.Never,
            ["on-failure"] => Conversion.Restart.OnFailure,
            ["on-failure", _] when Attempts is not null => Conversion.Restart.OnFailure,
            ["always" or "unless-stopped" or "any"] => Conversion.Restart.Always,
            _ => null,
        };

    /// <summary>The N of <c>on-failure:N</c>.</summary>
    public int? Attempts =>
        int.TryParse(
            RestartSetting.Text?.Split(':').ElementAtOrDefault(1),
            NumberStyles.None,
            CultureInfo.InvariantCulture,
            out var count
        )
            ? count
            : null;

    public bool HasHealthCheck =>
        !source["healthcheck"]["disable"].IsTrue && source["healthcheck"]["test"].Texts is [not "NONE", ..];

    /// <summary>Most files name no restart policy for their servers, so only what is known to end becomes a Job.</summary>
    public string Kind =>
        IsScheduled ? CronJob.KindName
        : MustComplete || (Restart is Conversion.Restart.Never or Conversion.Restart.OnFailure && !IsServer)
            ? Job.KindName
        : IsGlobal ? DaemonSet.KindName
        : HasSlots && !IsLegacy ? StatefulSet.KindName
        : Deployment.KindName;

    /// <summary>Whether its pods are those of Jobs.</summary>
    public bool IsBatch => Kind is Job.KindName or CronJob.KindName;

    bool IsServer =>
        IsGlobal
        || HasHealthCheck
        || (!IsLegacy && Restart is Conversion.Restart.OnFailure && (IsSwarm || Replicas != 1))
        || awaited.Contains(Healthy)
        || source["ports"].Items.Count + source["expose"].Items.Count > 0
        || Deploy["update_config"].Exists;
}

enum Restart
{
    Never,
    OnFailure,
    Always,
}
