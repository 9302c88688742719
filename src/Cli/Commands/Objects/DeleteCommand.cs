using System.CommandLine;
using Grpc.Core;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.Cli.Commands.Nodes;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Commands.Objects;

/// <summary><c>orch delete</c>: removes objects, and waits until they are gone.</summary>
static class DeleteCommand
{
    public static Command Create(SharedOptions shared)
    {
        var targets = new Argument<string[]>("kind[/name]") { Description = "pod web-1, deployment/web", Arity = ArgumentArity.ZeroOrMore };
        var files = new Option<string[]>("--filename", "-f") { Description = "delete the objects of these manifests: a file, a directory, or - for standard input" };
        var recursive = new Option<bool>("--recursive", "-R") { Description = "read directories recursively" };
        var all = new Option<bool>("--all") { Description = "all objects of the kind in the namespace" };
        var selector = new Option<string>("--selector", "-l") { Description = "label selector" };
        var fields = Query.FieldsOption();
        var cascade = new Option<string>("--cascade") { Description = "what the object owns is deleted after it (background, the default), before it (foreground), or stays (orphan)" };
        cascade.AcceptOnlyFromAmong("background", "foreground", "orphan");
        var grace = new Option<long?>("--grace-period") { Description = "grace period in seconds (default: the pod's own)" };
        var force = new Option<bool>("--force") { Description = "remove a pod immediately, without waiting for its node to stop it" };
        var wait = new Option<bool>("--wait") { Description = "wait until the objects are gone", DefaultValueFactory = _ => true };
        var missing = new Option<bool>("--ignore-not-found") { Description = "treat a missing object as success" };
        var (dryRun, yes) = (DryRun.Option("only show what would be deleted, and with which data"), DataPrompt.Option());
        ObjectNames.Complete(targets, shared);
        var command = new Command("delete", "Delete objects.") { targets, files, recursive, all, selector, fields, cascade, grace, force, wait, missing, dryRun, yes };
        command.SetAction(async (parsed, token) =>
        {
            var @namespace = shared.Namespace(parsed);
            using var cluster = shared.Connect(parsed);
            var doomed = await FindAsync();
            if (doomed is null) return 1;
            List<ResourceMessage> leaving = [];
            var hasOptions = parsed.GetValue(cascade) is not null || parsed.GetValue(force) || parsed.GetValue(grace) >= 0;
            var keys = doomed.Select(each => new Model.Meta.ResourceKey(each.Kind.StorageName, each.Namespace, each.Name));
            var (isDry, warnings) = (parsed.GetValue(dryRun), new Warnings());
            // A response has room for only a few warnings, which a namespace or many claims exceed.
            var isPreviewed = isDry || Confirmation.IsNeeded(parsed.GetValue(yes)) || keys.Any(key => key.Kind is Model.Meta.Namespace.KindName or Model.Storage.PersistentVolumeClaim.KindName or Model.Workloads.StatefulSet.KindName);
            var losses = isPreviewed ? await DataPrompt.OfDeleteAsync(cluster, keys, parsed.GetValue(cascade) == "orphan", token) : [];
            DataPrompt.Confirm(losses, isDry || parsed.GetValue(yes), warnings);
            var deleted = hasOptions || isDry ? 0 : await BulkDeletion.DeleteAsync(cluster, keys, leaving, warnings, token);
            var exit = await Failures.EachAsync(doomed.Skip(deleted), async each =>
            {
                var (kind, space, name) = each;
                var request = new DeleteRequest { Kind = kind.StorageName, Namespace = space, Name = name, RequestId = Guid.NewGuid().ToString("N") };
                if (parsed.GetValue(cascade) is { } policy) request.PropagationPolicy = char.ToUpperInvariant(policy[0]) + policy[1..];
                if (parsed.GetValue(force)) request.GracePeriodSeconds = 0;
                else if (parsed.GetValue(grace) is { } seconds and >= 0) request.GracePeriodSeconds = Math.Max(1, seconds); // none at all is to forget the pod, which takes --force
                if (kind.StorageName == Model.Nodes.Node.KindName && await NodeVolumes.WarnAsync(cluster, name, token)) DataPrompt.Ask(isDry || parsed.GetValue(yes));
                try
                {
                    if (isDry) await cluster.ReadAsync(kind.KeyOf(space, name), token);
                    var reply = isDry ? new() : await cluster.AskAsync(client => client.DeleteAsync(request, cancellationToken: token).WithWarningsAsync(warnings.Print));
                    Console.WriteLine($"{KnownKinds.NameOf(kind.StorageName, name)} deleted{(isDry ? " (dry run)" : "")}");
                    if (reply.Resource is { } left) leaving.Add(left);
                }
                catch (RpcException absent) when (absent.StatusCode == StatusCode.NotFound && (parsed.GetValue(missing) || (parsed.GetValue(files) is [_, ..] && Manifests.Checking.KindNames.WasLeftOut(kind.Kind))))
                {
                    // It is gone, as it should be, or an earlier release applied these manifests and never stored it.
                }
            });

            // Only now: a claim waits for its pods, which may be among those after it.
            if (parsed.GetValue(wait))
                foreach (var left in leaving) await PendingDeletion.WaitAsync(cluster, left, token);
            return exit;

            async Task<List<(ResourceDefinition Kind, string Namespace, string Name)>?> FindAsync()
            {
                if (parsed.GetValue(files) is { Length: > 0 } paths)
                {
                    if (parsed.GetValue(targets) is [var word, ..]) throw new CliException($"name objects or use -f, not both: {word}");
                    if (parsed.GetValue(fields) is not null) throw new CliException("give either -f or --field-selector");
                    var set = await ManifestFiles.CheckedAsync(paths, parsed.GetValue(recursive), shared, parsed, token);
                    // The objects of a kind that only the files define went with its definition.
                    return set?.Objects.Reverse().Where(each => KnownKinds.Find(each.Resource.Key.Kind) is not null).Select(each => (KnownKinds.Of(each.Resource.Key.Kind), each.Resource.Namespace, each.Resource.Name)).ToList();
                }

                var wanted = Target.Read(parsed.GetValue(targets) ?? []);
                var query = new Query(@namespace, parsed.GetValue(selector) ?? "") { Fields = Query.FieldsOf(parsed.GetValue(fields), wanted) };
                if (wanted.FirstOrDefault(target => target.Name is null) is { } unnamed && !parsed.GetValue(all) && parsed.GetValue(selector) is null && query.Fields.Length == 0)
                    throw new CliException($"name the {unnamed.Kind.Plural} to delete, or use --all or -l");
                return [.. (await query.NamedAsync(cluster, wanted, token)).Select(target => (target.Kind, @namespace, target.Name!))]; // they have names now
            }
        });
        return command;
    }

    /// <summary>Waits until an object that stops in its own time is gone, whatever has come in its place.</summary>
    public static async Task GoneAsync(ClusterConnection cluster, ResourceMessage left, CancellationToken token)
    {
        var watch = new WatchRequest { Kind = left.Kind, Namespace = left.Namespace, FieldSelector = Query.FieldIs("metadata.name", left.Name) };
        var uid = left.ToResource().Metadata.Uid;
        var there = false;
        await foreach (var change in cluster.WatchAsync(watch, token))
        {
            var same = change.Resource?.Name == left.Name;
            if (same && change.Type == WatchReply.Types.Type.Deleted) return;
            if (same && change.Resource!.ToResource().Metadata.Uid != uid) return; // one of its name, since: asked for just before
            if (same) there = true;
            if (change.Type == WatchReply.Types.Type.Bookmark && !there) return; // it was gone before the watch began
        }
    }
}
