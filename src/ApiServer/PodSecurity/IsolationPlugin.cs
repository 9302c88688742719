using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Policies;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.PodSecurity;

/// <summary>Lets nobody loosen a namespace's isolation or Pod Security level with a role in that namespace.</summary>
public sealed class IsolationPlugin : IAdmissionPlugin
{
    static readonly string[] Levels = [.. Enum.GetValues<IsolationLevel>().Select(level => level.Text())];

    static readonly (string Key, string[] Values)[] Annotations =
    [
        (NamespaceIsolation.LevelAnnotation, Levels),
        (NamespaceIsolation.PreviewsAnnotation, Levels),
        (NamespaceIsolation.MetadataAnnotation, [NamespaceIsolation.Allow]),
    ];

    /// <summary>Whether a binding of the whole cluster lets the caller change this namespace.</summary>
    public static bool MayLoosen(ClusterState state, Caller caller, string name) =>
        ((string[])["update", "patch"]).Any(verb =>
            Authorization.Allows(state, caller, new(verb, "", "namespaces", Name: name))
        );

    public WriteStep Validate(Draft draft, WriteStep write)
    {
        if (
            write
            is not { Resource: Namespace home, Operation: Create or Update or UpdateStatus { WithMetadata: true } }
        )
            return write;
        var before = draft.State.Find(home.Key) as Namespace;
        foreach (var (key, values) in Annotations)
        {
            var value = home.Metadata.Annotations.GetValueOrDefault(key);
            if (value is null || value == before?.Metadata.Annotations.GetValueOrDefault(key))
                continue;
            if (!values.Contains(value))
                Reject($"metadata.annotations.{key}", $"must be one of {string.Join(", ", values)}");
            else if (values == Levels && !ClusterVersion.IsCurrent(draft.State))
                Reject($"metadata.annotations.{key}", "works once all servers are upgraded; see `orch cluster status`");
        }

        if (Loosened(before, home) is { } what && !MayLoosen(draft.State, draft.Caller, home.Name))
            Reject(
                "metadata",
                $"{what} needs the right to update namespaces in the whole cluster",
                ProblemKind.Forbidden
            );

        // Roles in an application's namespace hold in its previews, by its name.
        if (before is null && !write.IsRestored && EarlierPreview(draft.State, home.Name) is { } preview)
            Reject(
                "metadata.name",
                $"{preview} is a preview of an earlier namespace of this name; retry when it is gone",
                ProblemKind.Forbidden
            );
        return write;

        void Reject(string path, string message, ProblemKind kind = ProblemKind.Invalid) =>
            draft.Problems.Add(new(write.Index, path, message, kind) { Key = home.Key });
    }

    static string? Loosened(Namespace? before, Namespace home)
    {
        if (NamespaceIsolation.Of(home) < NamespaceIsolation.Of(before))
            return "lifting its isolation";
        if (NamespaceIsolation.OfNewPreviews(home) < NamespaceIsolation.OfNewPreviews(before))
            return "lifting the isolation of its previews";
        if (AllowsMetadata(home) && !AllowsMetadata(before))
            return "allowing the cloud's metadata service";
        if (before is null)
            return null;
        var (was, now) = (new NamespacePolicy(before.Metadata.Labels), new NamespacePolicy(home.Metadata.Labels));
        return
            was.Enforce.Level != Level.Privileged
            && (now.Enforce.Level < was.Enforce.Level || now.Enforce.Minor < was.Enforce.Minor)
            ? "lowering its Pod Security level"
            : null;
    }

    static bool AllowsMetadata(Namespace? home) =>
        home?.Metadata.Annotations.ContainsKey(NamespaceIsolation.MetadataAnnotation) == true;

    static string? EarlierPreview(ClusterState state, string application) =>
        state
            .All<Namespace>(Namespace.KindName)
            .FirstOrDefault(each => PreviewNames.ParentOf(each) == application)
            ?.Name;
}
