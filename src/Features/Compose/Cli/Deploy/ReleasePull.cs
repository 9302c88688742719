using Grpc.Core;
using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose.Deploy;
using Orchestrator.Manifests;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;

namespace Orchestrator.Cli.Commands.Applications.Deploy;

/// <summary>Brings new images to the nodes while the old pods still run, where a pod stops before its successor starts.</summary>
static class ReleasePull
{
    /// <summary>Each pull is a pod that is polled.</summary>
    const int MaxParallel = 16;

    /// <exception cref="CliException">A node can't pull an image. Nothing of the application has changed.</exception>
    public static async Task RunAsync(
        ProjectObjects objects,
        IEnumerable<ManifestObject> manifests,
        IReadOnlyList<Resource> live,
        IReadOnlyList<Pod> pods,
        CancellationToken token
    )
    {
        var pulls = EarlyPull.Of(manifests, live, pods);
        foreach (var same in pulls.GroupBy(each => each.Service))
            await Console.Error.WriteLineAsync($"{same.Key}: pulling the new image before the old one stops");
        ParallelOptions options = new() { MaxDegreeOfParallelism = MaxParallel, CancellationToken = token };
        await Parallel.ForEachAsync(pulls, options, (pull, cancel) => PullAsync(objects, pull, cancel));
    }

    static async ValueTask PullAsync(ProjectObjects objects, EarlyPull pull, CancellationToken token)
    {
        var held = HeldPod.Like(objects, pull.PodSpec);
        if (pull.Node is not null)
            held.Spec["nodeName"] = pull.Node;
        try
        {
            await held.UseAsync(_ => Task.CompletedTask, token);
        }
        catch (RpcException denied)
            when (denied.StatusCode is StatusCode.PermissionDenied or StatusCode.InvalidArgument)
        {
            // The user may deploy workloads, but not create this pod, or the quota has no room for it.
            await Console.Error.WriteLineAsync(
                $"warning: {pull.Service} stops before its new image is pulled: {denied.Status.Detail}"
            );
        }
        catch (CliException failure) when (failure is not NoServerException)
        {
            throw new CliException(
                $"service {pull.Service}: {(pull.Node is null ? "no node can" : $"node {pull.Node} can't")} pull {pull.Image}: {failure.Message}"
            );
        }
    }
}
