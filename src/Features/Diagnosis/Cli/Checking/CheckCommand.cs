using System.CommandLine;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Diagnosis;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using Orchestrator.Diagnosis;
using Orchestrator.Diagnosis.Outcomes;

namespace Orchestrator.Cli.Commands.Administration.Checking;

/// <summary><c>orch cluster check</c>: runs all self-tests now.</summary>
static class CheckCommand
{
    const int MaxNotes = 3;

    public static Command Create(SharedOptions shared)
    {
        Option<string> bundle = new("--bundle")
        {
            Description =
                "also write a new file for a bug report, without Secrets, environment values, commands or logs",
        };
        var output = new Option<string>("--output", "-o") { Description = "output format" }.AcceptOnlyFromAmong("json");
        Command command = new("check", "Test every machine as a pod sees it. Exits with 1 unless all tests pass.")
        {
            bundle,
            output,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                var path = parsed.GetValue(bundle);
                if (Path.Exists(path))
                    throw new CliException($"{path} exists already; name a new file");
                using var cluster = shared.Connect(parsed);
                var diagnoser = await RunAsync(cluster, token);
                var rows = CheckMatrix.Of(diagnoser);
                Console.WriteLine(
                    parsed.GetValue(output) is null ? ToText(rows) : $"{new JsonObject { ["machines"] = ToJson(rows) }}"
                );
                if (path is not null)
                {
                    await SupportBundle.WriteAsync(cluster, diagnoser, ToJson(rows), path, token);
                    await Console.Error.WriteLineAsync(
                        $"Wrote {path}. It has names and addresses; read it before you share it."
                    );
                }

                return Count(rows, CheckResult.Failed) + Count(rows, CheckResult.Unknown) == 0 ? 0 : 1;
            }
        );
        return command;
    }

    public static async Task<Diagnoser> RunAsync(ClusterConnection cluster, CancellationToken token)
    {
        // A machine that has just started needs some rounds until tests against it count.
        for (var attempt = 1; ; attempt++)
        {
            var measured = await ServerMeasurements.ReadAsync(cluster, "", token, runTests: true);
            if (measured.Outcomes is null)
                throw new CliException("the server is too old to run tests; upgrade it");
            var found = await Investigation.LoadAsync(cluster, "", measured, token, Consistency.Serializable);
            if (
                attempt == 3
                || Count(CheckMatrix.Of(found.Diagnoser), CheckResult.Unknown) == 0
                || Count(CheckMatrix.Of(found.Diagnoser), CheckResult.Failed) > 0
            )
                return found.Diagnoser;
        }
    }

    public static string ToText(IReadOnlyList<CheckRow> rows)
    {
        var table = TextTable.Text(
            ["MACHINE", .. CheckMatrix.Columns.Select(each => each.ToUpperInvariant())],
            [
                .. rows.Select(row =>
                    (IReadOnlyList<string>)[row.Machine, .. row.Cells.Select(cell => Word(cell.Result))]
                ),
            ]
        );
        var notes =
            from row in rows
            from cell in row.Cells
            from note in cell.Notes.Count > MaxNotes
                ? [.. cell.Notes.Take(MaxNotes), $"and {cell.Notes.Count - MaxNotes} more"]
                : cell.Notes
            select TerminalText.Line($"{row.Machine}, {cell.Check}: {note}") + "\n";
        var (failed, unknown) = (Count(rows, CheckResult.Failed), Count(rows, CheckResult.Unknown));
        return $"{table}\n{string.Concat(notes)}{Count(rows, CheckResult.Passed)} passed, {failed} failed, {unknown} unknown.";
    }

    static int Count(IReadOnlyList<CheckRow> rows, CheckResult result) =>
        rows.Sum(row => row.Cells.Count(cell => cell.Result == result));

    static JsonArray ToJson(IReadOnlyList<CheckRow> rows) =>
        new([
            .. rows.Select(row => new JsonObject
            {
                ["name"] = row.Machine,
                ["checks"] = new JsonArray([
                    .. row
                        .Cells.Where(cell => cell.Result != CheckResult.NotApplicable)
                        .Select(cell => new JsonObject
                        {
                            ["check"] = cell.Check,
                            ["result"] = Word(cell.Result).ToLowerInvariant(),
                            ["notes"] = new JsonArray([.. cell.Notes.Select(note => JsonValue.Create(note))]),
                        }),
                ]),
            }),
        ]);

    static string Word(CheckResult result) =>
        result switch
        {
            CheckResult.NotApplicable => "-",
            CheckResult.Passed => "ok",
            CheckResult.Unknown => "unknown",
            CheckResult.Failed => "FAILED",
        };
}
