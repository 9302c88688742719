using System.Net;
using System.Net.NetworkInformation;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Native;
using Orchestrator.Compose.Conversion;
using Orchestrator.Model.Nodes;

namespace Orchestrator.Cli.Commands.Applications.Compose;

/// <summary>Finds out whether the project's directory is on a node, and whether the user may mount it.</summary>
static class HomeNode
{
    /// <param name="recorded">Where earlier runs have the project's data. It stays there for a command from elsewhere.</param>
    /// <param name="image">Of any service, for admission's sake.</param>
    public static async Task<ProjectHome?> FindAsync(
        ProjectObjects objects,
        IReadOnlyList<Node> nodes,
        string directory,
        ProjectHome? recorded,
        string image,
        CancellationToken token
    )
    {
        if (!OperatingSystem.IsLinux())
            return recorded is null ? null : recorded with { IsHere = false };
        var own = NetworkInterface
            .GetAllNetworkInterfaces()
            .SelectMany(each => each.GetIPProperties().UnicastAddresses)
            .Select(each => each.Address)
            .ToList();
        foreach (
            var node in nodes.Where(each =>
                IPAddress.TryParse(each.Status.InternalIp(), out var address)
                && (own.Contains(address) || IPAddress.IsLoopback(address))
            )
        )
        {
            ProjectHome here = new(
                node.Metadata.Labels.GetValueOrDefault("kubernetes.io/hostname", node.Name),
                directory,
                Environment.GetEnvironmentVariable("HOME") ?? "/",
                IsHere: true
            );
            if ((recorded?.Node, recorded?.Directory) == (here.Node, directory))
                return here;
            if (
                (recorded is not null && recorded.Node != here.Node)
                || !await HasAsync(objects, node, directory, image, token)
            )
                continue;
            if (recorded is not null)
                await Console.Error.WriteLineAsync(
                    $"warning: the project ran from {recorded.Directory}; what its services wrote stays there"
                );
            return here;
        }

        return recorded is null ? null : recorded with { IsHere = false };
    }

    // The address is not enough: this may be a container on the node, or the near end of a tunnel.
    static async Task<bool> HasAsync(
        ProjectObjects objects,
        Node node,
        string directory,
        string image,
        CancellationToken token
    )
    {
        HeldPod probe = new(objects, image) { Spec = { ["nodeName"] = node.Name } };
        probe.Mount("/project", "hostPath", new() { ["path"] = directory, ["type"] = "Directory" });
        var isSame = false;
        try
        {
            await probe.UseAsync(
                async pod =>
                {
                    var before = FileStatus.Of($"{directory}/.");
                    isSame =
                        await pod.ListAsync(new() { Path = "/project" }, token) is [var there]
                        && there.Inode == (ulong)before.Inode
                        && there.ModifiedNanoseconds >= before.ModifiedNanoseconds
                        && there.ModifiedNanoseconds <= FileStatus.Of($"{directory}/.").ModifiedNanoseconds;
                },
                token
            );
            return isSame;
        }
        catch (RpcException denied)
            when (denied.StatusCode is StatusCode.PermissionDenied or StatusCode.InvalidArgument)
        {
            await Console.Error.WriteLineAsync(
                $"note: the project's files are copied, because they may not be mounted: {denied.Status.Detail}"
            );
            return false;
        }
        catch (CliException elsewhere) when (HeldPod.IsMissingDirectory(elsewhere.Message))
        {
            return false;
        }
    }
}
