using System.CommandLine;
using Orchestrator.Contracts.Security;
using Orchestrator.ControlPlane.Registry;
using Orchestrator.Daemon.Hosting;
using Orchestrator.Store;

namespace Orchestrator.Daemon.Commands;

/// <summary><c>orchd server restore</c>: makes the data of a server of a new cluster from a backup.</summary>
static class RestoreCommand
{
    public static Command Create(SharedOptions shared)
    {
        var backup = new Argument<string>("file") { Description = "a file from `orch cluster backup`" };
        var keyFile = new Option<string>("--key-file") { Description = "the backup's key, or a copy of a server's pki/secrets.keys; FILE.key by default" };
        var skip = new Option<bool>("--skip-encrypted-secrets") { Description = "if the key is lost: restore everything except the Secrets" };
        var command = new Command("restore",
            "Restore a backup into this server's data directory, as the first server of a new cluster.\n"
            + "Example: orchd server restore cluster.backup --advertise 10.0.0.1") { backup, keyFile, skip };
        shared.AddTo(command, joins: false);
        command.SetAction(async (parsed, token) =>
        {
            var settings = shared.Read(parsed);
            var file = parsed.GetValue(backup)!; // required
            if (!File.Exists(file)) throw new StartException($"{file} does not exist");
            var named = parsed.GetValue(keyFile);
            if (named is not null && !File.Exists(named)) throw new StartException($"{named} does not exist (--key-file)");
            HashSet<string> skipped = [];
            var decryption = new SnapshotDecryption([new KeyFile(named ?? file + ".key")], parsed.GetValue(skip) ? secret => skipped.Add(secret) : null);
            Machine.CheckDirectory(settings.DataDirectory);
            Directory.CreateDirectory(StoreSettings.DirectoryOf(settings), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            var restored = await RestoreAsync(file, settings, decryption, token);
            foreach (var secret in skipped) await Console.Error.WriteLineAsync($"Warning: {secret} is not restored");
            Console.WriteLine($"restored {restored.Objects} objects into {StoreSettings.DirectoryOf(settings)}; revisions continue from {restored.Revision}");
            Console.WriteLine($"start it with: orchd server --name {settings.Name} --advertise {settings.Advertise}; join the others with `orch token create`");
            return 0;
        });
        return command;
    }

    /// <summary>Restores the state, and of the registry the images whose blobs the backup or this machine has.</summary>
    public static async Task<StoreContent> RestoreAsync(
        string file, ServerSettings settings, SnapshotDecryption decryption, CancellationToken token)
    {
        try
        {
            var (restored, missing) = await RegistryRestore.RunAsync(
                file, StoreSettings.Of(settings), StoreSettings.RegistryOf(settings), decryption, token);
            foreach (var image in missing)
                await Console.Error.WriteLineAsync(
                    $"Warning: image {image} is not restored, because its content is not here; push it again");
            return restored;
        }
        catch (Oci.ImageException damaged)
        {
            throw new StartException($"nothing was restored, because {file} is damaged: {damaged.Message}");
        }
        catch (MissingKeyException missing)
        {
            throw new StartException($"nothing was restored, because the Secrets in {file} can't be decrypted: {missing.Message}. "
                + "Give --key-file the key that `orch cluster backup` wrote, or pki/secrets.keys of one of that cluster's servers. If both are lost, --skip-encrypted-secrets restores the rest");
        }
    }
}
