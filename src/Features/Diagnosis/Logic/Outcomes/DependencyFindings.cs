using Orchestrator.Model.Meta;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.Services;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Diagnosis.Outcomes;

/// <summary>What the cluster calls or repeats, and keeps failing. Each is one finding, however many machines see it.</summary>
public static class DependencyFindings
{
    internal const string RegistryKind = "Registry";

    /// <summary>An extension server gets as long to start as a pod.</summary>
    static readonly TimeSpan ApiServiceGrace = TimeSpan.FromMinutes(1);

    public static IEnumerable<Finding> Of(Diagnoser diagnoser) =>
        Registries(diagnoser)
            .Concat(Webhooks(diagnoser, diagnoser.Outcomes.Of(DependencyChecks.AdmissionWebhook)))
            .Concat(Webhooks(diagnoser, diagnoser.Outcomes.Of(DependencyChecks.ConversionWebhook)))
            .Concat(ApiServices(diagnoser))
            .Concat(
                Hosts(
                    diagnoser,
                    DependencyChecks.RegistryMirror,
                    RegistryKind,
                    "pulls from this mirror fail",
                    "repair the mirror, or remove it from --registry-mirror"
                )
            )
            .Concat(
                Hosts(
                    diagnoser,
                    DependencyChecks.OidcKeys,
                    "OIDCProvider",
                    "its signing keys can't be fetched",
                    "check the provider, --oidc-issuer-url and --oidc-ca-file"
                )
            )
            .Concat(TaskFindings.Of(diagnoser));

    /// <summary>The registry, webhook or quota that explains the finding of an unhealthy object.</summary>
    public static Finding? CauseOf(Diagnoser diagnoser, Resource resource)
    {
        if (resource is Pod pod)
            return RegistriesOf(diagnoser, pod).FirstOrDefault(each => !each.InProgress);
        if (CreateFailure(diagnoser, resource) is not { } failure)
            return null;
        if (failure.Split("exceeded quota: ") is [_, var rest] && rest.Split(", ", 2) is [var quota, var amounts])
            return new(new(ResourceQuota.KindName, resource.Namespace, quota), $"rejects new pods: {amounts}")
            {
                AlertName = AlertNames.LimitNear,
                Advice = LimitFindings.QuotaAdvice,
            };
        var named = diagnoser
            .Outcomes.Of(DependencyChecks.AdmissionWebhook)
            .Where(each => failure.Contains($"failed calling webhook \"{each.Target}\"", StringComparison.Ordinal));
        return Webhooks(diagnoser, named).FirstOrDefault();
    }

    // An Event outlives its failure, so it counts only while pods are missing.
    static string? CreateFailure(Diagnoser diagnoser, Resource resource)
    {
        return resource switch
        {
            Deployment deployment => diagnoser
                .View.OwnedBy<ReplicaSet>(deployment)
                .Select(set => CreateFailure(diagnoser, set))
                .FirstOrDefault(each => each is not null),
            ReplicaSet set => set.Status.Conditions.Find(ReplicaSetConditions.ReplicaFailure)
                is { Status: ConditionStatus.True } failure
                ? failure.Message
                : null,
            StatefulSet set => Below(set.Spec.Replicas),
            DaemonSet set => Below(set.Status.DesiredNumberScheduled),
            Job => Below(1),
            _ => null,
        };

        string? Below(int? desired) =>
            diagnoser.View.OwnedBy<Pod>(resource).Count() < desired
                ? diagnoser.View.LastWarning(resource, "FailedCreate")
                : null;
    }

    // Only while a pod waits: nothing retries a registry that no pod names any longer.
    static IEnumerable<Finding> Registries(Diagnoser diagnoser) =>
        diagnoser.Outcomes.Of(DependencyChecks.ImageRegistry).Any(each => each.ConsecutiveFailures > 0)
            ? diagnoser
                .View.All.OfType<Pod>()
                .SelectMany(pod => RegistriesOf(diagnoser, pod))
                .OrderBy(each => each.InProgress)
                .DistinctBy(each => each.Subject)
            : [];

    static Finding? Registry(Diagnoser diagnoser, string host)
    {
        var failing = Reporters
            .Live(diagnoser, DependencyChecks.ImageRegistry)
            .Where(each => each.Target == host && each.ConsecutiveFailures > 0)
            .ToList();
        // At the first retry, or each workload would raise its own alert before this one.
        return failing.Find(each => each.FailingFor >= TimeSpan.FromSeconds(5)) is { } lasting
            ? Failing(
                new(RegistryKind, "", host),
                $"pulls fail on {Machines(failing)}: {lasting.Message}",
                "check the registry and its name, and the nodes' DNS, firewall and --registry-certs-dir; or add a --registry-mirror"
            )
            : null;
    }

    // A retry that is under way neither starts nor resolves an alert.
    static IEnumerable<Finding> RegistriesOf(Diagnoser diagnoser, Pod pod) =>
        from status in pod.Status.InitContainerStatuses.Concat(pod.Status.ContainerStatuses)
        let reason = status.State.Waiting?.Reason
        where reason is "ErrImagePull" or "ImagePullBackOff" or "ContainerCreating"
        join container in pod.Spec.InitContainers.Concat(pod.Spec.Containers) on status.Name equals container.Name
        from outcome in diagnoser.Outcomes.From(DependencyChecks.ImageRegistry, pod.Spec.NodeName ?? "")
        where outcome.ConsecutiveFailures > 0 && outcome.Target == HostOf(container.Image)
        let finding = Registry(diagnoser, outcome.Target)
        where finding is not null
        select finding with
        {
            InProgress = reason == "ContainerCreating",
        };

    static string HostOf(string image) =>
        image.Split('/') is [var host and not "index.docker.io", _, ..]
        && (host == "localhost" || host.AsSpan().ContainsAny('.', ':'))
            ? host
            : "docker.io";

    static IEnumerable<Finding> Webhooks(Diagnoser diagnoser, IEnumerable<Outcome> outcomes)
    {
        foreach (var same in outcomes.GroupBy(each => (each.Subject, each.Target)))
        {
            if (same.Key.Subject is not { } subject || ErrorRate.Of(same) is not { } rate)
                continue;
            var name = same.Key.Target is "" ? "its conversion webhook" : $"webhook {same.Key.Target}";
            yield return Failing(
                subject,
                $"{name} failed {rate} calls: {rate.Worst.Message}",
                "repair the webhook's server or its caBundle; if it was uninstalled, remove the webhook from this object"
            ) with
            {
                Causes = Backend(diagnoser, rate.Worst),
            };
        }
    }

    static IEnumerable<Finding> ApiServices(Diagnoser diagnoser) =>
        from outcome in diagnoser.Outcomes.Of(DependencyChecks.ApiService)
        where outcome.Subject is not null && outcome.FailingFor >= ApiServiceGrace
        select Failing(
            outcome.Subject.GetValueOrDefault(),
            $"unavailable: {outcome.Message}",
            "repair its server or its caBundle; if it was uninstalled, delete this APIService"
        ) with
        {
            Causes = Backend(diagnoser, outcome),
        };

    static IReadOnlyList<Finding> Backend(Diagnoser diagnoser, Outcome outcome) =>
        outcome.Reason.Split('/') is [var @namespace, var name]
            ? diagnoser.Causes([diagnoser.View.Find(new(Service.KindName, @namespace, name))])
            : [];

    static IEnumerable<Finding> Hosts(Diagnoser diagnoser, string check, string kind, string what, string advice) =>
        from outcome in Reporters.Live(diagnoser, check)
        where TaskFindings.HasLasted(outcome)
        group outcome by outcome.Target into same
        select Failing(new(kind, "", same.Key), $"{what} on {Machines([.. same])}: {same.First().Message}", advice);

    static string Machines(List<Outcome> outcomes) =>
        outcomes[0].Reporter + (outcomes.Count > 1 ? $" and {outcomes.Count - 1} more" : "");

    static Finding Failing(ResourceKey subject, string summary, string advice) =>
        new(subject, summary) { AlertName = AlertNames.DependencyFailing, Advice = advice };
}
