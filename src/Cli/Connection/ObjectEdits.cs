using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.ApiMachinery.Patching;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;

namespace Orchestrator.Cli.Connection;

/// <summary>
/// Changes one object on the JSON that the server sent, and only at the version that was read. So neither unknown fields
/// nor concurrent changes are overwritten.
/// </summary>
static class ObjectEdits
{
    /// <summary>How often a change is retried after a conflict with another writer.</summary>
    public const int MaxTries = 8;

    /// <summary>Sends the change as a merge patch.</summary>
    /// <param name="change">Reads the record and changes the JSON. It throws <see cref="CliException"/> to reject the edit.</param>
    /// <returns>The object before the change, and whether anything changed.</returns>
    public static Task<(T Before, bool Changed)> PatchAsync<T>(
        this ClusterConnection cluster,
        ResourceKey key,
        Action<T, JsonObject> change,
        CancellationToken token
    )
        where T : Resource => RetryAsync(cluster, key, change, cluster.SendPatchAsync, token);

    /// <summary>
    /// Sends the whole object. For changes to the lists of a pod template: a patch would store them with Kubernetes'
    /// defaults, and the template would no longer have the hash of an equal earlier revision.
    /// </summary>
    public static Task<(T Before, bool Changed)> ReplaceAsync<T>(
        this ClusterConnection cluster,
        ResourceKey key,
        Action<T, JsonObject> change,
        CancellationToken token
    )
        where T : Resource => RetryAsync(cluster, key, change, cluster.SendObjectAsync, token);

    public static Task<ResourceMessage> ReadAsync(
        this ClusterConnection cluster,
        ResourceKey key,
        CancellationToken token
    )
    {
        var get = new GetRequest
        {
            Kind = key.Kind,
            Namespace = key.Namespace,
            Name = key.Name,
        };
        return cluster.AskAsync(client => client.GetAsync(get, cancellationToken: token).ResponseAsync);
    }

    public static JsonObject ToJson(this ResourceMessage message) => JsonNode.Parse(message.Json.Span)!.AsObject(); // a message holds an object

    /// <summary>The object below these fields, which are added if they are absent.</summary>
    public static JsonObject At(this JsonObject json, params string[] path) =>
        path.Aggregate(json, (parent, name) => (parent[name] ??= new JsonObject()).AsObject());

    /// <summary>Sets a field that is left out when it is false.</summary>
    public static void SetFlag(this JsonObject json, string name, bool value)
    {
        if (value)
            json[name] = true;
        else
            json.Remove(name);
    }

    /// <exception cref="RpcException">Aborted, if <paramref name="live"/> is outdated.</exception>
    public static async Task SendPatchAsync(
        this ClusterConnection cluster,
        ResourceMessage live,
        JsonObject changed,
        CancellationToken token
    )
    {
        var patch = MergePatch.Create(live.ToJson(), changed);
        patch.At("metadata")["resourceVersion"] = $"{live.Revision}";
        var request = new PatchRequest
        {
            Kind = live.Kind,
            Namespace = live.Namespace,
            Name = live.Name,
            Patch = ByteString.CopyFromUtf8(patch.ToJsonString()),
            RequestId = Guid.NewGuid().ToString("N"),
        };
        var reply = await cluster.AskAsync(client =>
            client.PatchAsync(request, cancellationToken: token).ResponseAsync
        );
        foreach (var warning in reply.Warnings)
            await Console.Error.WriteLineAsync($"warning: {warning}");
    }

    /// <exception cref="RpcException">Aborted, if <paramref name="live"/> is outdated.</exception>
    public static Task SendObjectAsync(
        this ClusterConnection cluster,
        ResourceMessage live,
        JsonObject changed,
        CancellationToken token
    )
    {
        var whole = changed.DeepClone().AsObject();
        whole.Remove("status");
        var request = new TransactRequest
        {
            RequestId = Guid.NewGuid().ToString("N"),
            KeepsUnknownFields = true,
            Compare =
            {
                new Comparison
                {
                    Kind = live.Kind,
                    Namespace = live.Namespace,
                    Name = live.Name,
                    Revision = live.Revision,
                },
            },
            Operations = { new TransactOperation { Put = ByteString.CopyFromUtf8(whole.ToJsonString()) } },
        };
        return cluster.AskAsync(client =>
            client.TransactAsync(request, cancellationToken: token).WithWarningsAsync(new Warnings().Print)
        );
    }

    static async Task<(T Before, bool Changed)> RetryAsync<T>(
        ClusterConnection cluster,
        ResourceKey key,
        Action<T, JsonObject> change,
        Func<ResourceMessage, JsonObject, CancellationToken, Task> send,
        CancellationToken token
    )
        where T : Resource
    {
        for (var attempt = 1; ; attempt++)
        {
            var live = await cluster.ReadAsync(key, token);
            var (before, json) = (live.ToResource<T>(), live.ToJson());
            change(before, json);
            if (JsonNode.DeepEquals(live.ToJson(), json))
                return (before, false);
            try
            {
                await send(live, json, token);
                return (before, true);
            }
            catch (RpcException conflict) when (conflict.StatusCode == StatusCode.Aborted && attempt < MaxTries)
            {
                // Read again and redo the change.
            }
        }
    }
}
