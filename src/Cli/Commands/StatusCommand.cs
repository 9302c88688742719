using System.CommandLine;
using System.Text.Json.Nodes;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Diagnosis;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;

namespace Orchestrator.Cli.Commands;

/// <summary><c>orch status</c>: one screen of what is wrong now.</summary>
static class StatusCommand
{
    const int MaxShown = 8;

    public static Command Create(SharedOptions shared)
    {
        var all = new Option<bool>("--all") { Description = "list every problem, and what is merely in progress" };
        var output = new Option<string>("--output", "-o") { Description = "output format" }.AcceptOnlyFromAmong("json");
        var command = new Command(
            "status",
            "Show what is wrong in the cluster, or in the namespace of -n. Exits with 1 if there is a problem."
        )
        {
            all,
            output,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                using var cluster = shared.Connect(parsed);
                var (scope, found) = await LoadAsync(
                    cluster,
                    shared.GivenNamespace(parsed),
                    shared.Namespace(parsed),
                    token
                );
                var (servers, serverProblems) = await ServersAsync(cluster, token);
                var backups = scope.Length == 0 ? await BackupHealth.ReadAsync(cluster, token) : null;
                List<Finding> findings =
                [
                    .. serverProblems,
                    .. BackupHealth.Findings(backups),
                    .. found.Diagnoser.Problems(),
                ];
                var warnings = PlacementWarnings.Of(found.View);
                if (parsed.GetValue(output) is not null)
                    Console.WriteLine(
                        new JsonObject
                        {
                            ["findings"] = new JsonArray([.. findings.Select(each => each.ToJson())]),
                            ["backups"] = backups is null ? null : BackupHealth.ToJson(backups),
                            ["warnings"] = new JsonArray([.. warnings.Select(each => each.ToJson())]),
                        }
                    );
                else
                {
                    Show(scope, servers, backups, found.View, findings, parsed.GetValue(all));
                    ShowWarnings(warnings, parsed.GetValue(all));
                }

                return findings.TrueForAll(each => each.InProgress) ? 0 : 1;
            }
        );
        return command;
    }

    // From the server's own copy, so that it works without a quorum. A user of one namespace gets that one.
    static async Task<(string Scope, Investigation Found)> LoadAsync(
        ClusterConnection cluster,
        string? given,
        string own,
        CancellationToken token
    )
    {
        var found = await Investigation.LoadAsync(cluster, given ?? "", token, Consistency.Serializable);
        if (!found.View.Hidden.Contains(Pod.KindName))
            return (given ?? "", found);
        return given is null
            ? await LoadAsync(cluster, own, own, token)
            : throw new CliException($"you may not list pods in the namespace {given}; name another with -n");
    }

    public static async Task<(string? Summary, List<Finding> Problems)> ServersAsync(
        ClusterConnection cluster,
        CancellationToken token
    )
    {
        Google.Protobuf.Collections.RepeatedField<Member> members;
        try
        {
            members = (
                await cluster.MaintainAsync(client =>
                    client.ListMembersAsync(new(), cancellationToken: token).ResponseAsync
                )
            ).Members;
        }
        catch (RpcException denied) when (denied.StatusCode is StatusCode.PermissionDenied or StatusCode.Unimplemented)
        {
            return (null, []);
        }

        var statuses = await Task.WhenAll(
            members.Select(member => ClusterCommand.StatusOfAsync(cluster, member, token))
        );
        var servers = members
            .Zip(statuses, (member, status) => (Member: member, Failure: status?.Failure ?? "unreachable"))
            .ToList();
        var voters = servers.FindAll(each => each.Member.Role != MemberRole.Learner);
        var hasQuorum = voters.Count(each => each.Failure.Length == 0) > voters.Count / 2;
        var problems = servers
            .Where(each => each.Failure.Length > 0)
            .Select(each => new Finding(new("Server", "", ClusterCommand.NameOf(each.Member)), each.Failure))
            .ToList();
        var lags = await ServerLag.MeasureAsync(
            members,
            statuses,
            index => ClusterCommand.StatusOfAsync(cluster, members[index], token),
            token
        );
        var keys = members.Select(member => new ResourceKey("Server", "", ClusterCommand.NameOf(member))).ToList();
        problems.AddRange(
            keys.Zip(lags)
                .Where(each => each.Second > 0)
                .Select(each => new Finding(each.First, ServerLag.Text(each.Second)) { InProgress = true })
        );
        var summary = $"{servers.Count - problems.Count} of {servers.Count} healthy";
        problems.AddRange(
            keys.Zip(statuses)
                .SelectMany(each => each.Second?.Conflicts ?? [], (each, conflict) => new Finding(each.First, conflict))
                .DistinctBy(each => each.Summary)
        );
        return (
            hasQuorum
                ? summary
                : $"{summary}; NO QUORUM: pods keep running, but changes fail and this view may be stale",
            problems
        );
    }

    static void Show(
        string scope,
        string? servers,
        ClusterBackupStatus? backups,
        ClusterView view,
        List<Finding> findings,
        bool all
    )
    {
        var (nodes, pods) = (
            view.All.OfType<Node>().ToList(),
            view.All.OfType<Pod>().Where(pod => !pod.IsTerminal()).ToList()
        );
        if (servers is not null)
            Console.WriteLine($"Servers:  {servers}");
        if (!view.Hidden.Contains(Node.KindName))
            Console.WriteLine($"Nodes:    {nodes.Count(node => node.IsReady())} of {nodes.Count} ready");
        Console.WriteLine(
            $"Pods:     {pods.Count(pod => pod.IsReady())} of {pods.Count} ready{(scope.Length > 0 ? $" in {scope}" : "")}"
        );
        if (backups is not null)
            Console.WriteLine(TerminalText.Line($"Backups:  {BackupHealth.Summary(backups)}"));
        if (view.Hidden.Count > 0)
            Console.WriteLine(
                $"Not checked, for lack of permission: {string.Join(", ", view.Hidden.Order(StringComparer.Ordinal))}"
            );
        var problems = findings.FindAll(each => !each.InProgress);
        Console.WriteLine(
            $"\n{problems.Count switch { 0 => "No problems.", 1 => "1 problem:", var count => $"{count} problems:" }}"
        );
        foreach (var finding in all ? problems : problems.Take(MaxShown))
            Show(finding);
        if (all && findings.Count > problems.Count)
        {
            Console.WriteLine("In progress:");
            findings.FindAll(each => each.InProgress).ForEach(Show);
        }
        else if (findings.Count - Math.Min(MaxShown, problems.Count) is > 0 and var rest && !all)
            Console.WriteLine($"{rest} more, {findings.Count - problems.Count} of them in progress: orch status --all");
        if (problems.Find(each => view.Find(each.Subject) is not null) is { } first)
            Console.WriteLine($"\nFor details: orch why {Located(first)}");
    }

    static void ShowWarnings(IReadOnlyList<Finding> warnings, bool all)
    {
        foreach (var warning in all ? warnings : warnings.Take(MaxShown))
            Console.WriteLine(TerminalText.Line($"Warning: {Located(warning)}: {warning.Summary}; {warning.Advice}"));
        if (!all && warnings.Count > MaxShown)
            Console.WriteLine($"{warnings.Count - MaxShown} more warnings: orch status --all");
    }

    static void Show(Finding finding)
    {
        Console.WriteLine(TerminalText.Line($"  {Located(finding)}: {finding.Summary}"));
        if (FindingText.RootCause(finding) is { Length: > 0 } cause)
            Console.WriteLine(TerminalText.Line($"    because {cause}"));
    }

    static string Located(Finding finding) =>
        FindingText.NameOf(finding) + (finding.Subject.Namespace.Length > 0 ? $" -n {finding.Subject.Namespace}" : "");
}
