using System.Text;
using System.Text.RegularExpressions;
using Orchestrator.ApiMachinery.Display;

namespace Orchestrator.Diagnosis.Alerts;

/// <summary>Words a problem for readers outside the cluster: bounded, and without output or configured values.</summary>
public static partial class AlertText
{
    // Together with a log excerpt they fit ntfy's 4,096 bytes.
    const int LineBytes = 300,
        TreeBytes = 1400,
        ChangeBytes = 700,
        UndoBytes = 500,
        LogBytes = 1000;

    const int ShownAffected = 5;

    public static AlertContent Describe(Problem problem, PrecedingChange? change = null)
    {
        var found = OwnFindings(problem);
        var own = found.ConvertAll(WithoutOutput);
        var affected = problem
            .Findings.Except(found)
            .Select(each => each.Subject)
            .Distinct()
            .OrderBy(each => each.Kind is not ("Ingress" or "HTTPRoute"))
            .ToList();
        var description = Cut(string.Concat(own.Select(FindingText.Tree)).TrimEnd(), TreeBytes);
        if (affected.Count > 0)
            description +=
                "\n"
                + Line(
                    $"affects: {string.Join(", ", affected.Take(ShownAffected).Select(ObjectText.Located))}"
                        + (affected.Count > ShownAffected ? $" and {affected.Count - ShownAffected} more" : "")
                );
        return new(Line($"{problem.Key.SubjectText()}: {own[0].Summary}"), description)
        {
            Cause = Line(FindingText.RootCause(own[0]) is { Length: > 0 } cause ? cause : own[0].Summary),
            Change = change is null ? "" : ChangeText(change),
            Log = own[0].WithCauses().FirstOrDefault(each => each.Log is not null) is { Log: { } log } pod
                ? new(pod.Subject, log.Container)
                : null,
        };
    }

    /// <summary>What is wrong with its subject, and the root cause, which is empty if that says all.</summary>
    /// <returns>Also whether that cause is expected to pass, as a pod that is starting.</returns>
    public static (string Summary, string Cause, bool IsPassing) Headline(Problem problem)
    {
        var own = WithoutOutput(OwnFindings(problem)[0]);
        return (Line(own.Summary), Line(FindingText.RootCause(own)), own.Causes is [{ InProgress: true }, ..]);
    }

    /// <summary>The last lines that fit.</summary>
    public static string LogExcerpt(string log)
    {
        var bytes = 0;
        var lines = log.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => Line($"| {line.TrimEnd('\r')}"));
        return string.Join(
            '\n',
            lines.Reverse().TakeWhile(line => (bytes += Encoding.UTF8.GetByteCount(line) + 1) <= LogBytes).Reverse()
        );
    }

    static List<Finding> OwnFindings(Problem problem)
    {
        var subject = problem.Key.Subject;
        var all = problem.Findings.SelectMany(each => each.WithCauses());
        var own = problem.Findings.Where(each => each.Subject == subject || each.AlertName is not null).ToList();
        if (own.Count == 0)
            own.Add(all.FirstOrDefault(each => each.Subject == subject) ?? problem.Findings[0]);
        return own;
    }

    // The last line has commands, so the fields give way to it.
    static string ChangeText(PrecedingChange change)
    {
        var lines = (change with { Fields = [.. change.Fields.Select(WithoutValue)] })
            .Lines($"{change.Time:u}")
            .ToList();
        var undo = "\n" + Cut(TerminalText.Line(lines[^1]), UndoBytes);
        return Cut(string.Join('\n', lines.SkipLast(1).Select(Line)), ChangeBytes - Encoding.UTF8.GetByteCount(undo))
            + undo;
    }

    public static string Line(string text) => Cut(TerminalText.Line(text), LineBytes);

    static string Cut(string text, int maxBytes)
    {
        if (Encoding.UTF8.GetByteCount(text) <= maxBytes)
            return text;
        var bytes = "...".Length;
        return string.Concat(text.EnumerateRunes().TakeWhile(each => (bytes += each.Utf8SequenceLength) <= maxBytes))
            + "...";
    }

    // Termination messages and probe results are a container's output, just like its log.
    static Finding WithoutOutput(Finding finding) =>
        finding with
        {
            Summary = WithoutCredentials(
                finding.Quote is { } quote
                    ? finding.Summary.Replace(quote, "", StringComparison.Ordinal)
                    : finding.Summary
            ),
            Details = finding.Log is null ? [.. finding.Details.Select(WithoutCredentials)] : [],
            Causes = [.. finding.Causes.Select(WithoutOutput)],
        };

    // Status messages quote the URLs of annotations, registries and backup locations.
    static string WithoutCredentials(string text) => Url().Replace(text, "://$1");

    // Passwords are common in variables, arguments and ConfigMaps, too.
    public static string WithoutValue(string field) => HarmlessField().IsMatch(field) ? field : field.Split(": ")[0];

    [GeneratedRegex(@"\Aspec\.[\w.]*[cC]ontainers\[[\w-]+\]\.(image|resources\.[^ ]+): ")]
    private static partial Regex HarmlessField();

    [GeneratedRegex(@"://(?:[^\s/]*@)?([^\s?#]*)(?:[?#]\S*[^\s:,;""')])?")]
    private static partial Regex Url();
}
