using Orchestrator.Contracts.Outcomes;
using Checks = Orchestrator.Model.Outcomes.DependencyChecks;

namespace Orchestrator.NodeAgent.Supervision;

/// <summary>Makes outcomes of the failures that are logged at each retry. One is over when its events stop.</summary>
public static class LoggedFailures
{
    /// <summary>How many seconds an outcome lasts, which must exceed the time between two events.</summary>
    const int Often = 25,
        HalfMinutely = 50,
        Minutely = 150,
        Seldom = 1800,
        UntilRestart = int.MaxValue;

    /// <summary>By the start of the message template, because event ids are not unique and some events have none.</summary>
    static readonly (string Template, string Check, int Seconds)[] Events =
    [
        ("{Method} {Path} failed", Checks.InternalErrors, HalfMinutely),
        ("GET {Path} on the kubelet port failed", Checks.InternalErrors, Minutely),
        ("the {Loop} loop failed", Checks.InternalErrors, HalfMinutely),
        ("The watch for a lost quorum failed", Checks.InternalErrors, HalfMinutely),
        ("The ingress's self-tests could not run", Checks.InternalErrors, Often),
        ("Failed to probe the other servers of the virtual IP", Checks.EdgeProcess, Minutely),
        ("Failed to reconcile {Autoscaler}", Checks.Reconcile, Often),
        ("Failed to delete volume", Checks.VolumeOperations, HalfMinutely),
        ("Failed to update the volumes of node", Checks.VolumeOperations, HalfMinutely),
        ("Volume operation {Id} failed", Checks.VolumeOperations, Often),
        ("Pods can't reach the API", Checks.ApiRelay, UntilRestart),
        ("The Orleans silo failed", Checks.NodeSessions, HalfMinutely),
        ("Fatal error in the Orleans silo", Checks.NodeSessions, HalfMinutely),
        ("Secrets are not encrypted yet", Checks.SecretEncryption, HalfMinutely),
        ("Files with old Secret data", Checks.SecretEncryption, HalfMinutely),
        ("Snapshot at index {Index} could not", Checks.StoreCompaction, Seldom),
        ("Failed to write the audit log", Checks.AuditLog, Minutely),
        ("Dropped {Lines} lines of the access log", Checks.AccessLog, HalfMinutely),
        ("Failed to renew this machine's certificate", Checks.CertificateRenewal, HalfMinutely),
        ("This server's certificate is not valid", Checks.CertificateRenewal, Minutely),
        ("The SANs of this server's certificate", Checks.CertificateRenewal, HalfMinutely),
        ("Failed to persist the", Checks.StateFiles, Minutely),
        ("failed to persist the", Checks.StateFiles, Minutely),
        ("failed to cache ConfigMaps", Checks.StateFiles, Minutely),
        ("Cannot read or write the route cache", Checks.StateFiles, Minutely),
        ("The ingress keeps its certificate", Checks.StateFiles, Minutely),
        ("The default certificate", Checks.StateFiles, Minutely),
        ("DNS serves outdated records", Checks.StateFiles, HalfMinutely),
        ("pod {Namespace}/{Pod}: failed to write its journal", Checks.StateFiles, Minutely),
        ("pod {Namespace}/{Pod}: the use of its volumes", Checks.StateFiles, Minutely),
        ("the status or logs of a removed pod", Checks.StateFiles, Minutely),
        ("volume inventory: failed", Checks.StateFiles, Often),
        ("Failed to read or write {Path}; a rewind", Checks.StateFiles, HalfMinutely),
        ("Failed to read the cluster key", Checks.StateFiles, HalfMinutely),
        ("The edge process has exited", Checks.EdgeRestart, HalfMinutely),
        ("The edge process is too busy", Checks.EdgeProcess, HalfMinutely),
        ("The edge process can't be restarted", Checks.EdgeProcess, HalfMinutely),
        ("Killing the edge process", Checks.EdgeProcess, Minutely),
        ("The proxy rejected the routes", Checks.EdgeProcess, Minutely),
        ("Route {Route} is invalid", Checks.EdgeProcess, Minutely),
        ("failed to sync network policies", Checks.NetworkRules, HalfMinutely),
        ("failed to sync services", Checks.NetworkRules, HalfMinutely),
        ("failed to resync the pod network", Checks.NetworkRules, HalfMinutely),
        ("failed to set a route", Checks.NetworkRules, HalfMinutely),
        ("failed to configure the pod network", Checks.NetworkRules, HalfMinutely),
        ("failed to delete conntrack entries", Checks.NetworkRules, HalfMinutely),
        ("{Problem}", Checks.BridgeFilter, UntilRestart), // NodeAgentService.LogUnfiltered
        ("failed to announce load balancer", Checks.LoadBalancers, Often),
        ("can't listen on health check port", Checks.LoadBalancers, HalfMinutely),
        ("pod {Namespace}/{Pod}: failed to sync with containerd", Checks.PodSupervision, Often),
        ("pod {Namespace}/{Pod}: failed to update its fence", Checks.PodSupervision, Often),
        ("failed to clean up {What}", Checks.Cleanup, Often),
        ("image garbage collection failed", Checks.Cleanup, Minutely),
        ("failed to check the disk", Checks.Measurements, Often),
        ("failed to read the node's available resources", Checks.Measurements, Often),
        ("volume {Volume} can't be measured", Checks.Measurements, Minutely),
        ("the disk usage of volume", Checks.Measurements, Minutely),
        ("volume {Volume} of pod {Uid}", Checks.VolumePlugins, HalfMinutely),
        ("no volume is detached from this node", Checks.MountRecords, UntilRestart),
    ];

    public static void Record(
        OutcomeLog outcomes,
        string template,
        Func<string> render,
        Exception? exception,
        string? node = null
    )
    {
        var index = Array.FindIndex(Events, each => template.StartsWith(each.Template, StringComparison.Ordinal));
        if (index < 0)
            return;
        var (_, check, seconds) = Events[index];
        // A proxied request's path and a storage driver's error may hold credentials.
        var message = check switch
        {
            Checks.InternalErrors when template.Contains("{Path}", StringComparison.Ordinal) => "a request failed",
            Checks.VolumePlugins => render().Split(':')[0],
            _ => ErrorText.Redact(render()),
        };
        // A counter for each event, so that unrelated single errors do not add up.
        var counter = outcomes.For(check, $"#{index}", retention: TimeSpan.FromSeconds(seconds));
        counter.Detail = node is null ? null : new() { Node = node };
        counter.Failed(exception is null ? message : $"{message}: {ErrorText.Of(exception)}");
    }
}
