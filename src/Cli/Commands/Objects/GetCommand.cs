using System.CommandLine;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;

namespace Orchestrator.Cli.Commands.Objects;

/// <summary><c>orch get</c>: shows objects, and with -w also how they change.</summary>
static class GetCommand
{
    public static Command Create(SharedOptions shared)
    {
        var targets = new Argument<string[]>("kind[/name]") { Description = "pods, deployment/web, node n1 n2, deploy,svc, all", Arity = ArgumentArity.OneOrMore };
        var output = new Option<string>("--output", "-o") { Description = "wide, yaml, json, name, jsonpath={.metadata.name}, custom-columns=NAME:.metadata.name, jsonpath-file=FILE or custom-columns-file=FILE" };
        var all = new Option<bool>("--all-namespaces", "-A") { Description = "in all namespaces" };
        var selector = new Option<string>("--selector", "-l") { Description = "label selector, such as app=web,tier!=db" };
        var fields = Query.FieldsOption();
        var watch = new Option<bool>("--watch", "-w") { Description = "watch for changes" };
        var at = Moments.Option("--at", "show the objects as they were at");
        var stale = new Option<bool>("--stale") { Description = "read from the server's local copy, which may be stale but needs no quorum" };
        var bare = new Option<bool>("--no-headers") { Description = "omit the table header" };
        var labels = new Option<bool>("--show-labels") { Description = "show labels as a column" };
        var sort = new Option<string>("--sort-by") { Description = "sort by a field, such as .metadata.creationTimestamp" };
        ObjectNames.Complete(targets, shared);
        var command = new Command("get", "List or print objects.") { targets, output, all, selector, fields, watch, at, stale, bare, labels, sort };
        command.SetAction(async (parsed, token) =>
        {
            var wanted = Target.Read(parsed.GetValue(targets)!); // one or more
            var everywhere = parsed.GetValue(all);
            if (everywhere && wanted.Any(target => target.Name is not null && target.Kind.Namespaced)) throw new CliException("a resource cannot be retrieved by name across all namespaces");
            var query = new Query(everywhere ? "" : shared.Namespace(parsed), parsed.GetValue(selector) ?? "")
            {
                Fields = Query.FieldsOf(parsed.GetValue(fields), wanted),
                At = Moments.Read(parsed, at),
                Consistency = parsed.GetValue(stale) ? Consistency.Serializable : Consistency.Linearizable,
                Warn = new Warnings().Print,
            };
            if (query.At is not null && parsed.GetValue(watch)) throw new CliException("--at can't be combined with --watch; `orch history` lists past changes");
            if (parsed.GetValue(sort) is not null && parsed.GetValue(watch)) throw new CliException("--sort-by can't be combined with --watch");
            var printer = Printer.For(parsed.GetValue(output), everywhere, !parsed.GetValue(bare), parsed.GetValue(labels));
            using var cluster = shared.Connect(parsed);
            return parsed.GetValue(watch)
                ? await WatchAsync(cluster, wanted, query, printer, token)
                : await ShowAsync(cluster, wanted, query, parsed.GetValue(sort), printer, token);
        });
        return command;
    }

    static async Task<int> ShowAsync(ClusterConnection cluster, IReadOnlyList<Target> wanted, Query query, string? sort, Printer printer, CancellationToken token)
    {
        var found = new List<Resource>();
        var exit = await Failures.EachAsync(wanted, async target => found.AddRange(await query.FindToShowAsync(cluster, target, token)));
        var groups = found.GroupBy(each => each.Key.Kind).Select(group => (KnownKinds.Of(group.Key), sort is null ? EventList.ByTime(group) : FieldOrder.By(sort, [.. group]))).ToList();
        var named = wanted.Any(target => target.Name is not null);
        if (groups.Count > 0 || (exit == 0 && !named && printer.IsForPrograms)) Console.Write(printer.Print(groups, single: named && wanted.Count == 1));
        else if (exit == 0 && !named)
        {
            await Console.Error.WriteLineAsync(query.NothingFound(wanted));
            Failures.HasMissed = query is { Namespace.Length: > 0, Selector: "" };
        }

        return exit;
    }

    static async Task<int> WatchAsync(ClusterConnection cluster, IReadOnlyList<Target> wanted, Query query, Printer printer, CancellationToken token)
    {
        if (wanted.Count != 1) throw new CliException("only one kind, or one object, can be watched at a time");
        var target = wanted[0];
        var request = new WatchRequest { Kind = target.Kind.StorageName, Namespace = query.Namespace, Selector = query.Selector, FieldSelector = query.Fields };
        using var watched = Readers.Watched(token);
        List<Resource>? first = []; // what there is at the start makes one table; what changes later is written below it
        await foreach (var change in cluster.WatchAsync(request, watched.Token))
        {
            var resource = change.Resource is { } message && message.ToResource() is var each && target.Includes(each) ? each : null;
            if (first is null)
            {
                if (resource is not null) Console.Write(printer.PrintMore(target.Kind, [resource]));
                continue;
            }

            if (resource is not null) first.Add(resource);
            if (change.Type == WatchReply.Types.Type.Added) continue;
            Console.Write(printer.PrintMore(target.Kind, EventList.ByTime(first)));
            first = null;
        }

        return 0;
    }
}
