using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using Orchestrator.Model;

namespace Orchestrator.Cli.Commands;

/// <summary><c>orch delete</c>: removes objects, and waits until they are gone.</summary>
static class DeleteCommand
{
    public static Command Create(SharedOptions shared)
    {
        var targets = new Argument<string[]>("kind[/name]") { Description = "pod web-1, deployment/web", Arity = ArgumentArity.ZeroOrMore };
        var files = new Option<string[]>("--filename", "-f") { Description = "delete what these manifests hold: a file, a directory, or - for standard input" };
        var recursive = new Option<bool>("--recursive", "-R") { Description = "also look into the directories below" };
        var all = new Option<bool>("--all") { Description = "all of the kind in the namespace" };
        var selector = new Option<string>("--selector", "-l") { Description = "only objects with these labels" };
        var grace = new Option<long?>("--grace-period") { Description = "seconds a pod gets to stop; its own when not given" };
        var force = new Option<bool>("--force") { Description = "forget a pod at once, even if its node can't be asked to stop it" };
        var wait = new Option<bool>("--wait") { Description = "wait until the objects are gone", DefaultValueFactory = _ => true };
        var missing = new Option<bool>("--ignore-not-found") { Description = "an object that is not there is no error" };
        ObjectNames.Complete(targets, shared);
        var command = new Command("delete", "Remove objects.") { targets, files, recursive, all, selector, grace, force, wait, missing };
        command.SetAction(async (parsed, token) =>
        {
            var @namespace = shared.Namespace(parsed);
            using var cluster = shared.Connect(parsed);
            var doomed = await FindAsync();
            if (doomed is null) return 1;
            List<ResourceMessage> leaving = [];
            var exit = await Failures.EachAsync(doomed, async each =>
            {
                var (kind, space, name) = each;
                var request = new DeleteRequest { Kind = kind.Name, Namespace = space, Name = name, RequestId = Guid.NewGuid().ToString("N") };
                if (parsed.GetValue(force)) request.GracePeriodSeconds = 0;
                else if (parsed.GetValue(grace) is { } seconds and >= 0) request.GracePeriodSeconds = Math.Max(1, seconds); // none at all is to forget the pod, which takes --force
                if (kind.Name == Model.Nodes.Node.KindName) await NodeVolumes.WarnAsync(cluster, name, token);
                try
                {
                    var reply = await cluster.AskAsync(client => client.DeleteAsync(request, cancellationToken: token).ResponseAsync);
                    Console.WriteLine($"{kind.Singular}/{name} deleted");
                    if (reply.Resource is { } left) leaving.Add(left);
                }
                catch (RpcException absent) when (absent.StatusCode == StatusCode.NotFound && parsed.GetValue(missing))
                {
                    // It is gone, as it should be.
                }
            });

            // Only now: a claim waits for its pods, which may be among those after it.
            if (parsed.GetValue(wait))
                foreach (var left in leaving) await GoneAsync(cluster, left, token);
            return exit;

            async Task<List<(Kind Kind, string Namespace, string Name)>?> FindAsync()
            {
                if (parsed.GetValue(files) is { Length: > 0 } paths)
                {
                    if (parsed.GetValue(targets) is [var word, ..]) throw new CliException($"name objects or give -f, not both: {word}");
                    var set = await ManifestFiles.CheckedAsync(paths, parsed.GetValue(recursive), @namespace, shared.GivenNamespace(parsed));
                    return set?.Objects.Reverse().Select(each => (Kinds.Find(each.Resource.Kind)!, each.Resource.Namespace, each.Resource.Name)).ToList(); // manifests hold known kinds only
                }

                var wanted = Target.Read(parsed.GetValue(targets) ?? []);
                if (wanted.FirstOrDefault(target => target.Name is null) is { } unnamed && !parsed.GetValue(all) && parsed.GetValue(selector) is null)
                    throw new CliException($"name the {unnamed.Kind.Plural} to delete, or give --all or -l");
                return [.. (await new Query(@namespace, parsed.GetValue(selector) ?? "").NamedAsync(cluster, wanted, token)).Select(target => (target.Kind, @namespace, target.Name!))]; // they have names now
            }
        });
        return command;
    }

    /// <summary>Waits until an object that stops in its own time is gone, whatever has come in its place.</summary>
    public static async Task GoneAsync(ClusterConnection cluster, ResourceMessage left, CancellationToken token)
    {
        var watch = new WatchRequest { Kind = left.Kind, Namespace = left.Namespace };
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
