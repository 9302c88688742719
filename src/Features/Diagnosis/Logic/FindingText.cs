using System.Text;
using Orchestrator.ApiMachinery.Display;

namespace Orchestrator.Diagnosis;

/// <summary>Findings for a terminal.</summary>
public static class FindingText
{
    /// <summary>A finding with its evidence, and each cause indented below it.</summary>
    public static string Tree(Finding finding)
    {
        StringBuilder text = new();
        Append(text, finding, "", "");
        return text.ToString();
    }

    /// <summary>The end of the chain of causes, in one line; empty if the finding has no cause.</summary>
    public static string RootCause(Finding finding) =>
        finding.Causes is not [var first, ..] ? ""
        : first.Causes.Count > 0 && !first.Causes[0].InProgress ? RootCause(first)
        : Headline(first);

    /// <summary>One line for each kind of missing measurement.</summary>
    public static IReadOnlyList<string> Unknown(Diagnoser diagnoser) =>
        [.. Diagnoser.Merged(diagnoser.Unknown).Select(each => TerminalText.Line(Headline(each)))];

    public static string NameOf(Finding finding) => ObjectText.NameOf(finding.Subject.Kind, finding.Subject.Name);

    static string Headline(Finding finding) =>
        $"{NameOf(finding)}{(finding.Alike.Count > 0 ? $" (and {finding.Alike.Count} more)" : "")}: {finding.Summary}";

    static void Append(StringBuilder text, Finding finding, string indent, string prefix)
    {
        Line(prefix + Headline(finding));
        foreach (var detail in finding.Details)
            Line($"  {detail}");
        if (finding.LogLines.Count > 0)
            Line("  last log lines:");
        foreach (var line in finding.LogLines)
            Line($"    | {line.TrimEnd('\r')}");
        if (finding.Advice is { } advice)
            Line($"  to fix it: {advice}");
        foreach (var cause in finding.Causes)
            Append(text, cause, indent + "  ", "because ");

        void Line(string line) => text.Append(indent).Append(TerminalText.Line(line)).Append('\n');
    }
}
