using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Commands.Applications.Images;
using Orchestrator.Compose.Conversion;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Commands.Applications.Compose;

/// <summary><c>down --rmi</c>: removes the services' images from the cluster's registry.</summary>
static class ImageRemoval
{
    public static Option<string> Option() =>
        new Option<string>("--rmi")
        {
            Description =
                "also remove the services' images from the registry; local: those of services without `image`",
        }.AcceptOnlyFromAmong("local", "all");

    /// <param name="named">All services if empty.</param>
    public static List<string> Select(ServiceControl control, string[] named, string? choice)
    {
        if (choice is null)
            return [];
        if (control.Project.Defined is null || control.Project.Diagnostics.HasErrors)
            throw new Connection.CliException("--rmi needs the project's Compose file, without errors");
        var images =
            from service in ProjectConverter.Preview(control.Project, new(control.Objects.Namespace)).Services
            where (named.Length == 0 || named.Contains(service.Name)) && (choice == "all" || !service.NamesImage)
            select service.Image;
        return [.. images.Distinct()];
    }

    public static async Task RunAsync(ProjectObjects objects, List<string> images, CancellationToken token)
    {
        foreach (var image in images)
        {
            try
            {
                RemoveImageRequest request = new() { Name = image };
                await objects.Cluster.CallRegistryAsync(client =>
                    client.RemoveAsync(request, cancellationToken: token)
                );
                Console.WriteLine($"image {image} removed");
            }
            catch (RpcException kept) when (kept.StatusCode is StatusCode.NotFound or StatusCode.InvalidArgument)
            {
                await Console.Error.WriteLineAsync($"warning: image {image} is not removed: {kept.Status.Detail}");
            }
        }
    }
}
