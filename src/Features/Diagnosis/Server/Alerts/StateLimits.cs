using Orchestrator.Contracts;
using Orchestrator.Diagnosis;
using Orchestrator.Diagnosis.Outcomes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.Registry;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.ControlPlane.Alerts;

/// <summary>Measures what runs out or expires in the stored state. Pure.</summary>
static class StateLimits
{
    /// <summary>A certificate for less is meant to expire, or is renewed by a program.</summary>
    static readonly TimeSpan MinUserLifetime = TimeSpan.FromDays(28);

    public static IEnumerable<OutcomeMessage> Measure(
        ClusterState state,
        ControlPlaneOptions options,
        DateTimeOffset now
    )
    {
        var nodes = state.All<Node>(Node.KindName).ToList();
        var services = state.All<Service>(Service.KindName).ToList();
        List<OutcomeMessage> all =
        [
            Usage(
                LimitChecks.RegistryEntries,
                state.Objects.GetValueOrDefault(Record.KindName)?.Count ?? 0,
                ClusterRegistry.MaxEntries
            ),
            Usage(
                LimitChecks.NodeCidrs,
                nodes.Count + NetworkMember.All(state).Count(member => member.PodCidr is not null),
                1L << (NodeCidrs.NodePrefixLength - options.ClusterCidr.PrefixLength)
            ),
            Usage(
                LimitChecks.PodSlots,
                state.All<Pod>(Pod.KindName).Count(pod => pod.Spec.NodeName is not null && !pod.IsTerminal()),
                nodes.Sum(node => Math.Clamp(node.Status.Allocatable.GetValueOrDefault("pods").Units, 0, int.MaxValue))
            ),
            Usage(
                LimitChecks.ServiceIps,
                services.Count(each => each.Spec.Addresses.Count > 0),
                (1L << (32 - ServiceNetwork.Range.PrefixLength)) - 2
            ),
            Usage(
                LimitChecks.NodePorts,
                services
                    .SelectMany(each => each.Spec.Ports)
                    .Select(port => port.NodePort)
                    .Where(port => port > 0)
                    .Distinct()
                    .Count(),
                ServiceNetwork.LastNodePort - ServiceNetwork.FirstNodePort + 1
            ),
            .. Pools(state, services),
            .. Quotas(state),
            .. Users(state, now).Take(1),
            .. CaBundles.In(state).Select(each => Lifetime(LimitChecks.CaBundle, each.Validity, now, each.Holder)),
        ];
        all.ForEach(each => each.Reporter = options.ServerName);
        return all.Where(each => IsWanted(state, each));
    }

    /// <summary>False if its subject is deleted or mutes it. A diagnosis does not read these kinds, and so can't tell.</summary>
    public static bool IsWanted(ClusterState state, OutcomeMessage outcome)
    {
        var alert = outcome.Check switch
        {
            DependencyChecks.AdmissionWebhook or DependencyChecks.ConversionWebhook or DependencyChecks.ApiService =>
                AlertNames.DependencyFailing,
            LimitChecks.AddressPool or LimitChecks.Quota => AlertNames.LimitNear,
            LimitChecks.CaBundle => AlertNames.CertificateExpiring,
            _ => null,
        };
        return alert is null
            || (
                state.Find(new(outcome.Kind, outcome.Namespace, outcome.Name)) is { } subject
                && !Tuning.Mutes(subject, alert)
            );
    }

    static IEnumerable<OutcomeMessage> Pools(ClusterState state, List<Service> services)
    {
        var taken = services
            .SelectMany(each => each.Status.Addresses)
            .Select(AddressSpan.NumberOf)
            .OfType<UInt128>()
            .ToHashSet();
        return from pool in state.All<IpAddressPool>(IpAddressPool.KindName)
            from spans in pool
                .Spec.Addresses.Select(AddressSpan.Parse)
                .OfType<AddressSpan>()
                .GroupBy(span => AddressSpan.FamilyOf(span.First))
            select Usage(
                LimitChecks.AddressPool,
                taken.Count(address => spans.Any(span => span.Contains(address))),
                spans.Sum(span => int.CreateSaturating(span.Last - span.First) + 1L),
                pool,
                $"{spans.Key}"
            );
    }

    // A quota is often meant to be used up, so its owner asks for the warning. Thousandths keep millicores.
    static IEnumerable<OutcomeMessage> Quotas(ClusterState state) =>
        from quota in state.All<ResourceQuota>(ResourceQuota.KindName)
        where Tuning.Percent(quota, Tuning.UsagePercent) is not null
        from hard in quota.Spec.Hard
        select Usage(
            LimitChecks.Quota,
            quota.Status.Used.GetValueOrDefault(hard.Key).Millis,
            hard.Value.Millis,
            quota,
            hard.Key
        );

    // Without names, which only administrators may list. A user whose certificate has expired may have left.
    static IEnumerable<OutcomeMessage> Users(ClusterState state, DateTimeOffset now) =>
        from user in UserRecord.All(state)
        let validity = new Validity(user.CreatedIn(state) ?? now, user.Expires ?? now)
        where validity.NotAfter > now && validity.NotAfter - validity.NotBefore >= MinUserLifetime
        orderby validity.NotAfter
        select Lifetime(LimitChecks.UserCertificates, validity, now);

    static OutcomeMessage Lifetime(string check, Validity validity, DateTimeOffset now, Resource? subject = null) =>
        Usage(
            check,
            (long)(now - validity.NotBefore).TotalSeconds,
            (long)(validity.NotAfter - validity.NotBefore).TotalSeconds,
            subject
        );

    static OutcomeMessage Usage(string check, long used, long limit, Resource? subject = null, string target = "") =>
        new()
        {
            Check = check,
            Kind = subject?.Key.Kind ?? "",
            Namespace = subject?.Namespace ?? "",
            Name = subject?.Name ?? "",
            Target = target,
            Used = used,
            Limit = limit,
            Reason = FormattableString.Invariant($"{Tuning.Percent(subject, Tuning.UsagePercent)}"),
        };
}
