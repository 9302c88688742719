using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Documents;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.ApiServer.Rest;

/// <summary>The options of a delete or an eviction, from the body or else from the query.</summary>
/// <param name="DryRun">Null leaves it to the query.</param>
sealed record DeleteOptions(
    long? GraceSeconds,
    string? Propagation,
    string? Uid,
    string? Version,
    IReadOnlyList<string?>? DryRun
)
{
    public static DeleteOptions From(RestRequest request, JsonObject? body)
    {
        var json = ObjectDecoder.Decode(body ?? [], UpstreamSchemas.Find("v1", "DeleteOptions")!); // it is built in
        var policy = (string?)json["propagationPolicy"]
            ?? (request.Query("propagationPolicy") is { Length: > 0 } named ? named : null);
        var orphans = (bool?)json["orphanDependents"]
            ?? (request.Query("orphanDependents").Length > 0 ? request.Flag("orphanDependents") : null);
        if (policy is not null && orphans is not null)
            throw WriteOptions.Invalid(
                request,
                "propagationPolicy",
                "Invalid value: orphanDependents and deletionPropagation cannot be both set"
            );
        if (policy is not null && !Deletions.Policies.Contains(policy))
            throw WriteOptions.Invalid(
                request,
                "propagationPolicy",
                $"Unsupported value: \"{policy}\": supported values: {string.Join(", ", Deletions.Policies)}"
            );
        var grace = json["gracePeriodSeconds"] is { } sent
            ? long.Parse(sent.ToJsonString(), System.Globalization.CultureInfo.InvariantCulture)
            : request.Number("gracePeriodSeconds");
        return new DeleteOptions(
            grace < 0 ? 1 : grace,
            policy
                ?? (
                    orphans is null ? null
                    : orphans.Value ? "Orphan"
                    : "Background"
                ),
            (string?)json["preconditions"]?["uid"],
            (string?)json["preconditions"]?["resourceVersion"],
            json["dryRun"]?.AsArray().Select(each => (string?)each).ToList()
        );
    }

    /// <exception cref="ApiException">409, if a precondition fails.</exception>
    public WriteStep StepFor(RestRequest request, Resource live, int index = 0)
    {
        if (Uid is not null && Uid != live.Metadata.Uid)
            throw ApiException.Conflict(
                request.Kind with
                {
                    Plural = request.Kind.Kind,
                },
                live.Name,
                $"Precondition failed: UID in precondition: {Uid}, UID in object meta: {live.Metadata.Uid}"
            );
        if (Version is not null && ResourceVersion.Parse(Version)?.Revision != live.Metadata.Revision())
            throw ApiException.Conflict(
                request.Kind with
                {
                    Plural = request.Kind.Kind,
                },
                live.Name,
                $"Precondition failed: ResourceVersion in precondition: {Version}, ResourceVersion in object meta: {ResourceVersion.Of(live)}"
            );

        // For these two kinds Kubernetes keeps the default of its first release.
        var orphansByDefault =
            Propagation is null
            && live.Metadata.DeletionTimestamp is null
            && !live.Metadata.Finalizers.Contains(Deletion.ForegroundFinalizer)
            && live.Key.Kind is Job.KindName or "ReplicationController";
        return new WriteStep(
            index,
            Delete.Asked(live.Key) with
            {
                Uid = live.Metadata.Uid,
                GraceSeconds = GraceSeconds,
            }
        )
        {
            Before = Version is null ? [] : [new Expect(live.Key, live.Metadata.Revision())],
            Propagation = orphansByDefault ? "Orphan" : Propagation,
            Warnings = orphansByDefault
                ? ["child pods are preserved by default; set propagationPolicy=Background to remove them"]
                : [],
        };
    }
}
