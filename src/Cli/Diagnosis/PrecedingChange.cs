using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Cli.Diagnosis;

/// <summary>The latest change of a workload's pod template, or of a ConfigMap or Secret that its pods read.</summary>
static class PrecedingChange
{
    /// <summary>Scaling makes entries too.</summary>
    const int Entries = 100;

    const int ShownFields = 3;

    public static bool AppliesTo(Resource resource) => SpecOf(resource) is not null;

    public static async Task<Finding> AddAsync(
        ClusterConnection cluster,
        Finding finding,
        Resource workload,
        CancellationToken token
    )
    {
        ResourceKey[] keys = [workload.Key, .. SpecOf(workload)?.References(workload.Namespace) ?? []];
        var histories = await Task.WhenAll(keys.Select(key => HistoryAsync(cluster, key, key != workload.Key, token)));
        var (entry, fields) = histories
            .SelectMany(entries => entries)
            .OrderByDescending(each => each.Revision)
            .Select(each => (Entry: each, Fields: FieldsOf(each)))
            .FirstOrDefault(each => each.Fields.Count > 0);
        if (entry is null)
            return finding;
        var changed = entry.After ?? entry.Before;
        var name = KnownKinds.NameOf(changed.Kind, changed.Name);
        return finding with
        {
            ChangeRevision = entry.Revision,
            Details =
            [
                .. finding.Details,
                $"last change: {name} by {entry.Author} at {Times.Text(entry.UnixMilliseconds)} (revision {entry.Revision})",
                .. fields.Take(ShownFields).Select(field => $"  {field}"),
                .. fields.Count > ShownFields ? [$"  and {fields.Count - ShownFields} more fields"] : (string[])[],
                $"to undo it: orch rollback {name} -n {workload.Namespace} --to {entry.Revision - 1}",
            ],
        };
    }

    static async Task<IReadOnlyList<HistoryEntry>> HistoryAsync(
        ClusterConnection cluster,
        ResourceKey key,
        bool isOptional,
        CancellationToken token
    )
    {
        HistoryRequest request = new()
        {
            Kind = key.Kind,
            Namespace = key.Namespace,
            Name = key.Name,
            SpecOnly = true,
            Limit = Entries,
        };
        try
        {
            return (
                await cluster.AskAsync(client => client.HistoryAsync(request, cancellationToken: token).ResponseAsync)
            ).Entries;
        }
        catch (RpcException denied) when (isOptional && denied.StatusCode == StatusCode.PermissionDenied)
        {
            return []; // a viewer may read the workload but not its Secrets
        }
    }

    static List<string> FieldsOf(HistoryEntry entry)
    {
        if (entry.Before is null)
            return [];
        if (entry.After is null)
            return SpecOf(entry.Before.ToResource()) is null ? ["deleted"] : [];
        string[] relevant = ["spec.template", "spec.jobTemplate", "spec.containers", "data", "binaryData"];
        return
        [
            .. FieldChanges
                .Between(entry.Before.ToResource(), entry.After.ToResource(), withStatus: false)
                .Where(field => relevant.Any(prefix => field.StartsWith(prefix, StringComparison.Ordinal))),
        ];
    }

    static PodSpec? SpecOf(Resource resource) =>
        resource switch
        {
            Pod each => each.Spec,
            Deployment each => each.Spec.Template.Spec,
            ReplicaSet each => each.Spec.Template.Spec,
            StatefulSet each => each.Spec.Template.Spec,
            DaemonSet each => each.Spec.Template.Spec,
            Job each => each.Spec.Template.Spec,
            CronJob each => each.Spec.JobTemplate.Spec.Template.Spec,
            _ => null,
        };
}
