using System.CommandLine;

namespace Orchestrator.Cli.Commands.Applications.Images;

/// <summary><c>orch image</c>: the images in the cluster's registry.</summary>
static class ImageCommand
{
    public static Command Create(SharedOptions shared) =>
        new("image", "Work with the images in the cluster's registry.")
        {
            BuildCommand.Create(shared),
            ImportCommand.Create(shared),
            ListCommand.Create(shared),
            InspectCommand.Create(shared),
            ExportCommand.Create(shared),
            PushCommand.Create(shared),
            RemoveCommands.Remove(shared),
            RemoveCommands.Prune(shared),
            VerifyCommand.Create(shared),
            RegistryTokenCommand.Create(shared),
        };
}
