using System.CommandLine;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Commands.Administration.PartialRestore;

/// <summary>What the commands that read a part of a cluster backup have in common.</summary>
sealed class BackupOptions(SharedOptions shared)
{
    public Argument<string[]> Objects { get; } =
        new("kind/name")
        {
            Description = "an object or a kind (default: the whole namespace)",
            Arity = ArgumentArity.ZeroOrMore,
        };

    public Option<string> Snapshot { get; } =
        new("--snapshot") { Description = "the id of a backup; by default the newest that holds what you name" };

    public static string Describe(BackupId backup) => $"{backup.Snapshot} of {Times.Text(backup.UnixSeconds * 1000)}";

    /// <summary>Prints an item, and the fields that restoring it would change. A Secret's values are left out.</summary>
    public static void Print(BackupItem item)
    {
        Console.WriteLine(
            TerminalText.Line($"{WordOf(item), -9} {NameOf(item)}{(item.Note is "" ? "" : $": {item.Note}")}")
        );
        if (item is { Live: { } live, Saved: { } saved })
            foreach (var line in FieldChanges.Between(live.ToResource(), saved.ToResource(), withStatus: false))
                Console.WriteLine($"            {line}");
    }

    public static string WordOf(BackupItem item) => $"{item.Outcome}".ToLowerInvariant();

    public static string NameOf(BackupItem item) =>
        item.Kind == "Image" ? $"image {item.Name}" : KnownKinds.NameOf(item.Kind, item.Name);

    public BackupSelection Read(ParseResult parsed) =>
        Target.ReadOrEverything(parsed.GetValue(Objects)) is [var target]
            ? new()
            {
                Snapshot = parsed.GetValue(Snapshot) ?? "",
                Namespace = shared.Namespace(parsed),
                Kind = target?.Kind.StorageName ?? "",
                Name = target?.Name ?? "",
            }
            : throw new CliException("name one object, one kind, or a whole namespace with -n");

    public Command WithAction(Command command, Func<ClusterConnection, ParseResult, CancellationToken, Task<int>> run)
    {
        command.Options.Add(Snapshot);
        command.SetAction(
            async (parsed, token) =>
            {
                using var cluster = shared.Connect(parsed);
                return await run(cluster, parsed, token);
            }
        );
        return command;
    }
}
