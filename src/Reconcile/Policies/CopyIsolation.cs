using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Policies;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;

namespace Orchestrator.Reconcile.Policies;

/// <summary>Decides the <see cref="PodEgress"/> of pods and builds, for previews, restored namespaces and drills alike.</summary>
public static class CopyIsolation
{
    /// <summary>Null if the namespace's pods are not restricted.</summary>
    public static string? OfPods(ClusterState state, string @namespace)
    {
        var home = state.Find<Namespace>(Namespace.KindName, "", @namespace);
        var level = NamespaceIsolation.Of(home);
        if (state.IsCopy())
            return level == IsolationLevel.None ? PodEgress.Cluster : PodEgress.CopiedNamespace;
        if (
            state.Find(NamespaceIsolation.MigratedKey) is null
            && NamespaceIsolation.Read(home, NamespaceIsolation.LevelAnnotation) is null
        )
            return null;
        return level switch
        {
            IsolationLevel.Full => PodEgress.Namespace,
            IsolationLevel.Internet => PodEgress.Internet,
            IsolationLevel.None => NamespaceIsolation.DeniesMetadata(home) ? PodEgress.NoMetadata : null,
        };
    }

    /// <summary>The objects on which <see cref="OfPods"/> depends.</summary>
    public static IEnumerable<ResourceKey> Inputs(string @namespace) =>
        [new(Namespace.KindName, "", @namespace), ClusterCopy.Key, NamespaceIsolation.MigratedKey];

    /// <summary>The strictest level among the namespace that a build is for, and those that its images belong to.</summary>
    /// <param name="namespace">Empty if the client names none.</param>
    public static string OfBuild(
        ClusterState state,
        string @namespace,
        IEnumerable<(string Repository, string Tag)> images
    )
    {
        var home = state.Find<Namespace>(Namespace.KindName, "", @namespace);
        var levels = images.Select(image =>
            NamespaceImages.NamespaceOf(image.Repository) switch
            {
                "" => IsolationLevel.None,
                var owner
                    when (image.Tag == PreviewNames.ImageTag || PreviewNames.IsPreviewRepository(image.Repository))
                        && PreviewNames.ParentOf(home) != owner => IsolationLevel.Full,
                var owner => NamespaceIsolation.Of(state, owner),
            }
        );
        return (state.IsCopy() ? IsolationLevel.Full : levels.Append(NamespaceIsolation.Of(home)).Max()) switch
        {
            IsolationLevel.Full => PodEgress.Web,
            IsolationLevel.Internet => PodEgress.Internet,
            IsolationLevel.None => PodEgress.NoMetadata,
        };
    }

    /// <summary>The <see cref="PodEgress.PeersPolicy"/> of each isolated namespace, and of a copy of a cluster.</summary>
    /// <param name="api">The API endpoints of this cluster's servers, which only a copy of a cluster needs.</param>
    public static IEnumerable<NetworkPolicy> Peers(ClusterState state, Func<IEnumerable<NamedPortAddresses>> api)
    {
        foreach (var home in state.All<Namespace>(Namespace.KindName))
        {
            if (NamespaceIsolation.Of(home) != IsolationLevel.None)
                yield return Policy(home.Name, AddressesOf(state, state.In<Pod>(Pod.KindName, home.Name)));
        }

        if (state.IsCopy())
            yield return Policy(null, AddressesOf(state, state.All<Pod>(Pod.KindName)) with { Named = [.. api()] });
    }

    static PeerAddresses AddressesOf(ClusterState state, IEnumerable<Pod> pods) =>
        new()
        {
            Addresses =
            [
                .. pods.Where(pod => !pod.IsTerminal() && !pod.Spec.HostNetwork && !RunsInOriginal(state, pod))
                    .SelectMany(pod => pod.Status.Addresses)
                    .Distinct()
                    .Order(StringComparer.Ordinal),
            ],
        };

    /// <summary>A copy of a cluster knows the original's nodes and pods, and has routes to them.</summary>
    static bool RunsInOriginal(ClusterState state, Pod pod) =>
        state.IsCopy()
        && RestoreEpoch.IsBeforeRestore(
            state,
            state.Find<Node>(Node.KindName, "", pod.Spec.NodeName ?? "")?.Status.SessionEpoch ?? 0
        );

    /// <summary>It selects no pod, since no label can have that key, and so only carries the addresses.</summary>
    static NetworkPolicy Policy(string? @namespace, PeerAddresses peers) =>
        new()
        {
            Metadata = new() { Name = PodEgress.PeersPolicy, Namespace = @namespace },
            Spec = new()
            {
                PodSelector = new()
                {
                    MatchLabels = new Dictionary<string, string> { [PodEgress.PeersPolicy] = "none" },
                },
            },
            Status = new() { Egress = [peers] },
        };
}
