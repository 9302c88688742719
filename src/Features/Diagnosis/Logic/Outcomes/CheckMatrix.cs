using Orchestrator.Model.Nodes;
using Orchestrator.Model.Outcomes;

namespace Orchestrator.Diagnosis.Outcomes;

public enum CheckResult
{
    NotApplicable,
    Passed,
    Unknown,
    Failed,
}

/// <param name="Notes">What failed, or is unknown.</param>
public sealed record CheckCell(string Check, CheckResult Result, IReadOnlyList<string> Notes);

public sealed record CheckRow(string Machine, IReadOnlyList<CheckCell> Cells);

/// <summary>The last result of each self-test on each machine.</summary>
public static class CheckMatrix
{
    public static IReadOnlyList<string> Columns { get; } =
    [
        Checks.Disk,
        Checks.Runtime,
        Checks.PodNetwork,
        Checks.PodDns,
        Checks.Services,
        Checks.Api,
        Checks.PodToNode,
        Checks.IngressToNode,
    ];

    public static IReadOnlyList<CheckRow> Of(Diagnoser diagnoser)
    {
        var nodes = diagnoser.View.In<Node>(Node.KindName, "").ToDictionary(each => each.Name);
        return
        [
            .. nodes
                .Keys.Union(diagnoser.Outcomes.Of(Checks.IngressToNode).Select(each => each.Reporter))
                .Order(StringComparer.Ordinal)
                .Select(name => new CheckRow(name, [.. Columns.Select(check => Cell(diagnoser, nodes, name, check))])),
        ];
    }

    static CheckCell Cell(Diagnoser diagnoser, Dictionary<string, Node> nodes, string machine, string check)
    {
        var node = nodes.GetValueOrDefault(machine);
        var results = diagnoser
            .Outcomes.From(check, machine)
            .Where(each => (each.SinceSuccess ?? each.SinceFailure) is not null)
            .OrderBy(each => each.Target, StringComparer.Ordinal)
            .ToList();
        var isExpected =
            node is not null
            && check switch
            {
                Checks.Runtime => !node.UsesCri(),
                Checks.PodToNode => nodes.Count > 1,
                Checks.IngressToNode => node.Metadata.Labels.ContainsKey(Node.IngressRole),
                _ => true,
            };
        if (results.Count == 0)
            return new(check, isExpected ? CheckResult.Unknown : CheckResult.NotApplicable, []);
        var failed = results.Where(each => each.ConsecutiveFailures > 0).ToLookup(diagnoser.Machines.IsConclusive);
        return new(
            check,
            failed.Contains(true) ? CheckResult.Failed
                : failed.Contains(false) ? CheckResult.Unknown
                : CheckResult.Passed,
            [
                .. failed[true]
                    .Select(each =>
                        nodes.ContainsKey(each.Target) ? $"to {each.Target}: {each.Message}" : each.Message
                    ),
                .. failed[false].Select(each => $"{each.Target} has no responder for this test"),
            ]
        );
    }
}
