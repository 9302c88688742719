using System.CommandLine;
using Orchestrator.Daemon.Edge;
using Orchestrator.Daemon.Hosting;
using Orchestrator.NodeAgent.Pods;
using Orchestrator.Store.Raft;

namespace Orchestrator.Daemon.Commands;

/// <summary><c>orchd reset</c>: takes everything off this machine that orchd has made.</summary>
static class ResetCommand
{
    public static Command Create()
    {
        var shared = new SharedOptions();
        var command = new Command("reset",
            "Stop this machine's containers and remove everything that orchd created, including its data.\n"
            + "Example: orchd reset --keep-volumes");
        var keep = new Option<bool>("--keep-data") { Description = "keep the data directory: remove only containers and network state" };
        var keepVolumes = new Option<bool>("--keep-volumes") { Description = "keep persistent volumes: pods find them again when this machine rejoins under the same name" };
        command.Options.Add(keep);
        command.Options.Add(keepVolumes);
        shared.AddTo(command, joins: false);
        command.SetAction(async (parsed, token) =>
        {
            var settings = shared.Read(parsed, fallback: System.Net.IPAddress.Loopback);
            Machine.CheckRoot();
            using var held = Directory.Exists(settings.DataDirectory) ? DataDirectoryLock.Take(settings.DataDirectory) : null; // what a daemon works on is not taken away from under it
            await EdgeProcesses.StopAsync(settings.DataDirectory);
            var agent = OrchdHost.AgentOptions(settings);
            var (keeps, keepsVolumes) = (parsed.GetValue(keep), parsed.GetValue(keepVolumes));
            if (!keeps && !keepsVolumes) TellVolumes(agent.ClaimDirectory);
            await CleanUp.RunAsync(agent, keeps || keepsVolumes, token);
            if (keeps) return 0;
            DirectoryWipe wipe = new([.. DirectoryWipe.PartsOf(agent), StoreSettings.DirectoryOf(settings),
                StoreSettings.RegistryOf(settings).Directory, settings.CredentialDirectory, AuditFile.DefaultDirectory(settings)], agent.ClaimDirectory) { KeepsVolumes = keepsVolumes };
            wipe.Run(settings.DataDirectory);
            foreach (var mount in wipe.ForeignMounts) Console.WriteLine($"left untouched, because another filesystem is mounted there: {mount}");
            return 0;
        });
        return command;
    }

    // Before they go: to end the containers takes a moment, in which somebody may still think better of it.
    static void TellVolumes(string directory)
    {
        if (DirectoryWipe.CountVolumes(directory) is > 0 and var volumes)
            Console.WriteLine($"persistent volumes that are deleted too: {volumes}; --keep-volumes keeps them in {directory}");
    }
}
