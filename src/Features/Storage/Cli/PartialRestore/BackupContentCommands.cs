using System.CommandLine;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using static Orchestrator.Contracts.BackupItem.Types;

namespace Orchestrator.Cli.Commands.Administration.PartialRestore;

/// <summary><c>orch cluster backups contents</c> and <c>diff</c>.</summary>
static class BackupContentCommands
{
    /// <summary>Adds all commands that read a part of a backup.</summary>
    public static Command AddTo(Command backups, SharedOptions shared)
    {
        backups.Add(Comparing(new("contents", "List the objects, images and volumes in a backup."), shared, List));
        backups.Add(
            Comparing(new("diff", "Compare a backup with the cluster. Exits with 1 if they differ."), shared, Diff)
        );
        backups.Add(PartialRestoreCommand.Create(shared));
        backups.Add(BackupFileCommands.Files(shared));
        backups.Add(BackupFileCommands.Extract(shared));
        return backups;
    }

    static Command Comparing(Command command, SharedOptions shared, Func<BackupReport, int> show)
    {
        BackupOptions options = new(shared);
        command.Add(options.Objects);
        return options.WithAction(command, async (cluster, parsed, token) =>
        {
            var selection = options.Read(parsed);
            var report = await cluster.AskBackupContentsAsync(client =>
                client.CompareAsync(selection, cancellationToken: token).ResponseAsync
            );
            await Console.Error.WriteLineAsync($"Backup {BackupOptions.Describe(report.Backup)}");
            report.Warnings.ToList().ForEach(new Warnings().Print);
            return show(report);
        });
    }

    static int List(BackupReport report)
    {
        var rows = report
            .Items.Where(item => item.Outcome != Outcome.Added)
            .Select(item =>
                (string[])[TerminalText.Line(BackupOptions.NameOf(item)), BackupOptions.WordOf(item), item.Note]
            );
        Console.Write(TextTable.Text(["NAME", "IN THE CLUSTER", "DATA"], [.. rows]));
        foreach (var other in report.Available.Except([report.Backup]))
            Console.Error.WriteLine($"Other backup: {BackupOptions.Describe(other)}");
        return 0;
    }

    static int Diff(BackupReport report)
    {
        var differences = report.Items.Where(item => item.Outcome != Outcome.Unchanged).ToList();
        differences.ForEach(BackupOptions.Print);
        return differences.Count == 0 ? 0 : 1;
    }
}
