using System.Security.Cryptography;
using System.Text.Json;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Reconcile.Volumes.Inventory;
using Orchestrator.ServerCore.Leading;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>Issues and reads the watermarks of one session. See docs/design/claims.md.</summary>
sealed partial class Watermarks(Func<byte[], byte[]> seal, Func<byte[], byte[]> unseal, ILogger log)
{
    /// <summary>Well above a cluster's 100 machines.</summary>
    const int MaxNodes = 256;

    /// <summary>Each renewal costs the node a flush.</summary>
    const int HeartbeatsPerRenewal = 30;

    /// <summary>More than a nonce and a tag, and less than any real proof.</summary>
    const int MinProofBytes = 64;

    SeenRevisions? _sent;
    List<string> _nodes = [];
    int _heartbeats;

    /// <summary>Tells a proof from other data that is sealed with the same key.</summary>
    static ReadOnlySpan<byte> Header => "watermark 1\n"u8;

    /// <returns>Null while the last one will do.</returns>
    public Watermark? OnHeartbeat(ClusterState state, string node, DateTimeOffset now)
    {
        _heartbeats++;
        if (_sent?.Revision == state.Revision)
            return null;
        var seen = SeenRevisions.Of(state, node, now);
        List<string> nodes =
        [
            .. state
                .All<Node>(Node.KindName)
                .Where(each => each.Status.SessionEpoch > 0)
                .Take(MaxNodes)
                .Select(each => each.Name),
        ];
        if (_sent?.Inventory == seen.Inventory && _heartbeats < HeartbeatsPerRenewal && nodes.SequenceEqual(_nodes))
            return null;
        (_sent, _nodes, _heartbeats) = (seen, nodes, 0);
        Watermark watermark = new() { Nodes = { nodes } };
        try
        {
            watermark.Proof = ByteString.CopyFrom(
                seal([.. Header, .. JsonSerializer.SerializeToUtf8Bytes(seen, ControlPlaneJson.Default.SeenRevisions)])
            );
        }
        catch (IOException failure)
        {
            LogNoKey(log, failure.Message);
        }

        return watermark;
    }

    /// <summary>The command that records a rewind; empty unless the watermark proves one.</summary>
    public IReadOnlyList<Operation> Rewind(
        ClusterState state,
        string name,
        Watermark? presented,
        DateTimeOffset now,
        Func<string> newUid
    )
    {
        if (Open(presented) is not { } seen || !seen.ProvesRewind(state, name))
            return [];
        var stored = state.Find<Node>(Node.KindName, "", name);
        var node = stored ?? ExpectedNodes.Placeholder(name, newUid(), "it joined later");
        Dictionary<string, string> annotations = new(node.Metadata.Annotations)
        {
            [VolumeAnnotations.Rewound] = $"{now:u}",
        };
        node = node with { Metadata = node.Metadata with { Annotations = annotations } };
        return
        [
            state.Put(RestoreEpoch.RewindKey.Name, seen),
            stored is null ? new Create(node) : new Update(node),
            .. VolumeOperations.Active(state).Select(each => new UpdateStatus(Failed(each, now))),
        ];
    }

    /// <summary>Placeholders for the nodes that it names. Only an awaited node is trusted, since claims wait for it anyway.</summary>
    public static IEnumerable<Operation> Expect(
        ClusterState state,
        string name,
        Watermark? presented,
        Func<string> newUid
    ) =>
        presented is null || !RestoreEpoch.AwaitedNodes(state).Contains(name)
            ? []
            : ExpectedNodes.Create(
                state,
                presented.Nodes.Take(MaxNodes).Where(each => MemberRecord.IsName(each) && !WasGivenUp(state, each)),
                $"node {name} saw it in the cluster",
                newUid
            );

    static bool WasGivenUp(ClusterState state, string node) =>
        MemberRecord.Of(state, node) is { Removed: not null } member
        && !RestoreEpoch.IsBeforeRestore(state, state.Find(member.Key)?.Metadata.Revision() ?? 0);

    // Run again, it would replace data that is newer than this state.
    static Resource Failed(IVolumeOperation operation, DateTimeOffset now) =>
        operation.With(
            operation.Status with
            {
                Phase = VolumeOperationPhase.Failed,
                Message = "the cluster's state was rewound",
                CompletionTime = now,
            }
        );

    SeenRevisions? Open(Watermark? presented)
    {
        if (presented is not { Proof.Length: >= MinProofBytes })
            return null;
        try
        {
            var plain = unseal(presented.Proof.ToByteArray()).AsSpan();
            return plain.StartsWith(Header)
                ? JsonSerializer.Deserialize(plain[Header.Length..], ControlPlaneJson.Default.SeenRevisions)
                : null;
        }
        catch (CryptographicException)
        {
            return null; // sealed before a restore with a new CA
        }
        catch (IOException failure)
        {
            LogNoKey(log, failure.Message);
            return null;
        }
    }

    [LoggerMessage(
        7797,
        LogLevel.Warning,
        "Failed to read the cluster key; a rewind of the cluster may go unnoticed: {Problem}"
    )]
    private static partial void LogNoKey(ILogger log, string problem);
}
