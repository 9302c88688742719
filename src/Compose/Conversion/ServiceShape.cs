using System.Globalization;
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

    public bool IsGlobal => Deploy["mode"].Text is "global" or "global-job";

    public bool IsJobMode => Deploy["mode"].Text is "replicated-job" or "global-job";

    public int Replicas => (int)(((long?[])[Deploy["replicas"].Integer, source["scale"].Integer]).Max() ?? 1);

    public bool MustComplete => IsJobMode || awaited.Contains(Completed);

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

    /// <summary>
    /// Most files name no restart policy for their servers, so only what is known to end becomes a Job: a migration that
    /// was restarted whenever it exits would run again and again.
    /// </summary>
    public string Kind =>
        MustComplete || (Restart is Conversion.Restart.Never or Conversion.Restart.OnFailure && !IsServer)
            ? Job.KindName
        : IsGlobal ? DaemonSet.KindName
        : Deployment.KindName;

    bool IsServer =>
        IsGlobal
        || HasHealthCheck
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
