using System.Net;
using System.Text.Json.Nodes;
using Orchestrator.Store;

namespace Orchestrator.Compatibility;

/// <summary>The extracted files of a release, deleted on disposal.</summary>
sealed class ReleaseFiles(string root) : IDisposable
{
    const string EarlierPrefix = "objects-at-";

    public string this[string name] => Path.Combine(root, name);

    /// <summary>What the released <c>orch get -o json</c> printed for all kinds at the end of the recording.</summary>
    public IReadOnlyList<JsonNode> Objects => Items(this["objects.json"]);

    /// <summary>The same objects, as kubectl got them.</summary>
    public IReadOnlyList<JsonNode> KubernetesObjects => Items(this["kubernetes-objects.json"]);

    /// <summary>What it printed for a revision from before the snapshot.</summary>
    public (long Revision, IReadOnlyList<JsonNode> Objects) Earlier
    {
        get
        {
            var file = Directory.GetFiles(root, EarlierPrefix + "*").Single();
            return (long.Parse(Path.GetFileNameWithoutExtension(file)[EarlierPrefix.Length..]), Items(file));
        }
    }

    /// <summary>Options for offline use of a store below this directory: nothing listens at the endpoint.</summary>
    public StoreOptions Store(string directory = "data/store")
    {
        var self = new IPEndPoint(IPAddress.Loopback, 1);
        return new StoreOptions(this[directory], self, [new StoreMember(self, new Uri($"https://{self}"))])
        {
            Keys = new(this["data/pki/secrets.keys"]),
        };
    }

    /// <summary>Loads the snapshot and replays the log, as a starting server does. Writes backup-of-store.</summary>
    public async Task<StoreContent> OpenStoreAsync(string directory = "data/store")
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        return await OfflineStore.ReadAsync(Store(directory), this["backup-of-store"], timeout.Token);
    }

    public void Dispose() => Directory.Delete(root, recursive: true);

    public static List<JsonNode> Items(string file) =>
        [.. JsonNode.Parse(File.ReadAllText(file))!["items"]!.AsArray().OfType<JsonNode>()];
}
