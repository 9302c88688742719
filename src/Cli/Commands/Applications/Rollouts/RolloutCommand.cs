using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Manifests.Text;
using Orchestrator.Model;
using Orchestrator.Model.Pods;

namespace Orchestrator.Cli.Commands.Applications.Rollouts;

/// <summary><c>orch rollout</c>: how the pods of a workload are replaced, and how they were before.</summary>
static class RolloutCommand
{
    public static Command Create(SharedOptions shared) => new("rollout", "Watch, pause, resume or undo a workload's rollout.")
    {
        RolloutStatus.Create(shared),
        History(shared),
        Undo(shared),
        RolloutPromote.Create(shared),
        Of(shared, "pause", "Pause a deployment's rollout.", "paused", (workload, json) => workload.Pause(json, true)),
        Of(shared, "resume", "Resume a paused deployment.", "resumed", (workload, json) => workload.Pause(json, false)),
        Of(shared, "restart", "Restart all pods with a rolling update.", "restarted", (workload, json) => workload.Restart(json, TimeProvider.System.GetUtcNow())),
    };

    static Command Of(SharedOptions shared, string verb, string description, string done, Action<Workload, JsonObject> change)
    {
        var targets = new Argument<string[]>("kind/name") { Description = "deployment/web, or deployment web", Arity = ArgumentArity.OneOrMore };
        ObjectNames.Complete(targets, shared);
        var command = new Command(verb, description) { targets };
        command.SetAction(async (parsed, token) =>
        {
            using var cluster = shared.Connect(parsed);
            return await Failures.EachAsync(Workload.Targets(parsed.GetValue(targets)!), async target => // one or more
            {
                await cluster.PatchAsync<Model.Meta.Resource>(target.KeyIn(shared.Namespace(parsed)), (live, json) => change(new Workload(live), json), token);
                Console.WriteLine($"{target.Kind.Singular}/{target.Name} {done}");
            });
        });
        return command;
    }

    static Command History(SharedOptions shared)
    {
        var target = new Argument<string[]>("kind/name") { Description = "deployment/web", Arity = ArgumentArity.OneOrMore };
        var number = new Option<long>("--revision") { Description = "show the template of this revision" };
        ObjectNames.Complete(target, shared);
        var command = new Command("history", "List the revisions of a workload.") { target, number };
        command.SetAction(async (parsed, token) =>
        {
            using var cluster = shared.Connect(parsed);
            foreach (var each in Workload.Targets(parsed.GetValue(target)!)) // one or more
            {
                var (_, revisions) = await Workload.ReadAsync(cluster, each, shared.Namespace(parsed), token);
                if (parsed.GetValue(number) is var wanted and > 0)
                {
                    var found = revisions.FirstOrDefault(revision => revision.Number == wanted) ?? throw new CliException($"{each.Kind.Singular}/{each.Name} has no revision {wanted}{Known(revisions)}");
                    Console.WriteLine($"{each.Kind.Singular}/{each.Name} with revision #{wanted}\nPod Template:");
                    var yaml = YamlWriter.Write(JsonNode.Parse(ModelJson.Encode(found.Template)));
                    foreach (var line in yaml.Split('\n', StringSplitOptions.RemoveEmptyEntries)) Console.WriteLine($"  {line}");
                    continue;
                }

                Console.WriteLine($"{each.Kind.Singular}/{each.Name}");
                var rows = revisions.Select(revision => (IReadOnlyList<string>)[revision.Number.ToString(CultureInfo.InvariantCulture), revision.Cause ?? "<none>"]).ToList();
                Console.Write(TextTable.Text(["REVISION", "CHANGE-CAUSE"], rows));
            }

            return 0;
        });
        return command;
    }

    static Command Undo(SharedOptions shared)
    {
        var target = new Argument<string[]>("kind/name") { Description = "deployment/web", Arity = ArgumentArity.OneOrMore };
        var number = new Option<long>("--to-revision") { Description = "the revision to roll back to (default: the previous one)" };
        var dryRun = DryRun.Option("show what would be done, without doing it");
        ObjectNames.Complete(target, shared);
        var command = new Command("undo", "Roll back to an earlier revision.") { target, number, dryRun };
        command.SetAction(async (parsed, token) =>
        {
            using var cluster = shared.Connect(parsed);
            foreach (var each in Workload.Targets(parsed.GetValue(target)!)) // one or more
            {
                var (present, revisions) = await Workload.ReadAsync(cluster, each, shared.Namespace(parsed), token);
                var wanted = parsed.GetValue(number);
                var found = wanted > 0
                    ? revisions.FirstOrDefault(revision => revision.Number == wanted) ?? throw new CliException($"{each.Kind.Singular}/{each.Name} has no revision {wanted}{Known(revisions)}")
                    : revisions.LastOrDefault(revision => revision.Number < revisions[^1].Number) ?? throw new CliException($"{each.Kind.Singular}/{each.Name} has no earlier revision to roll back to");
                var changed = ChangedContent(found, revisions[^1]);
                if (ModelJson.Same(present.Template, found.Template))
                {
                    if (changed is not null) throw new CliException($"revision {found.Number} of {each.Kind.Singular}/{each.Name} differs only in the content of {changed}; apply the earlier content to roll back");
                    Console.WriteLine($"{each.Kind.Singular}/{each.Name} skipped rollback (its template is that of revision {found.Number} already)");
                    continue;
                }

                if (changed is not null) await Console.Error.WriteLineAsync($"Warning: the content of {changed} has changed since revision {found.Number} and is not rolled back; apply the earlier content too");
                foreach (var module in CliModules.All) found = await module.PinAsync(cluster, found, token);
                if (!parsed.GetValue(dryRun))
                    await cluster.ReplaceAsync<Model.Meta.Resource>(each.KeyIn(shared.Namespace(parsed)), (live, json) => new Workload(live).GoBack(json, found), token);
                Console.WriteLine($"{each.Kind.Singular}/{each.Name} rolled back to revision {found.Number}{(parsed.GetValue(dryRun) ? " (dry run)" : "")}");
            }

            return 0;
        });
        return command;
    }

    /// <summary>The ConfigMaps and Secrets that both refer to, when one of them has changed between the two; else null.</summary>
    public static string? ChangedContent(Revision earlier, Revision newest)
    {
        var references = earlier.Template.Spec.References("");
        return !earlier.HasCurrentConfig && newest.HasCurrentConfig && references.SequenceEqual(newest.Template.Spec.References("")) ? string.Join(" or ", references.Select(key => $"{key.Kind.ToLowerInvariant()}/{key.Name}")) : null;
    }

    static string Known(IReadOnlyList<Revision> revisions) =>
        revisions.Count == 0 ? "; there are none yet" : $"; there are {string.Join(", ", revisions.Select(each => each.Number))}";
}
