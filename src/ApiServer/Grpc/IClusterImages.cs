using Google.Protobuf;
using Orchestrator.ApiServer.Access;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Grpc;

/// <summary>The cluster's registry, as far as the API of <c>orch</c> needs it.</summary>
public interface IClusterImages
{
    /// <summary>Stores the images of an archive, and copies them to nodes.</summary>
    Task<ImportImageReply> ImportAsync(
        Caller caller,
        ImportImageStart start,
        IAsyncEnumerable<ByteString> archive,
        CancellationToken token
    );

    /// <summary>An object that a rollback brings back, with each image whose tag has moved since named by digest.</summary>
    /// <param name="live">Null if it is gone.</param>
    /// <param name="warn">Is told of each such image.</param>
    Resource AsRolledOut(Resource past, Resource? live, ClusterState then, ClusterState now, Action<string> warn);
}
