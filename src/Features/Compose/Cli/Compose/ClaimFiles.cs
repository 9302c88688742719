using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Sync;
using Orchestrator.Contracts;
using Orchestrator.Manifests.Files;

namespace Orchestrator.Cli.Commands.Applications.Compose;

/// <summary>A bind mount's claim and the index of what was copied to it, through a pod that mounts each claim at its name.</summary>
sealed class ClaimFiles(ContainerClient pod, BindClaim claim)
{
    const int MaxNamed = 5;

    const string IndexName = "index.json";

    /// <summary>The records as they are in the claim.</summary>
    readonly Dictionary<string, byte[]> _stored = [];

    public ContainerClient Pod => pod;

    public BindClaim Claim => claim;

    /// <summary>The directory or file that services mount.</summary>
    public string Top { get; } = SlashPath.Join("/", claim.Name, claim.SubPath);

    /// <summary>What is there, by the path below <see cref="Top"/>.</summary>
    public Dictionary<string, ContainerFile> Remote { get; private set; } = [];

    public Dictionary<string, SyncedFile> Index { get; private set; } = [];

    public static Dictionary<string, string> Versions(IEnumerable<KeyValuePair<string, ContainerFile>> files) =>
        files.ToDictionary(each => each.Key, each => each.Value.Version);

    public async Task LoadAsync(CancellationToken token)
    {
        Remote = (await pod.ListAsync(new() { Path = Top, Recursive = true }, token))
            .DistinctBy(each => each.Path)
            .ToDictionary(each => each.Path);
        Index = await ReadAsync(IndexName, ClaimJson.Default.DictionaryStringSyncedFile, token) ?? [];
    }

    /// <summary>Makes the changes, except to what a service has changed since it was loaded.</summary>
    /// <returns>Those paths.</returns>
    public async Task<List<string>> ChangeAsync(
        IReadOnlyList<string> remove,
        IReadOnlyList<ContainerFile> copy,
        Func<ContainerFile, Stream> open,
        CancellationToken token
    )
    {
        if (remove.Count + copy.Count == 0)
            return [];
        List<ContainerFile> changes =
        [
            .. remove.Select(path => new ContainerFile { Path = path, ExpectedVersion = Remote[path].Version }),
        ];
        changes.ForEach(each => Remote.Remove(each.Path));
        changes.AddRange(
            copy.Select(file => new ContainerFile(file)
            {
                ExpectedVersion = Remote.GetValueOrDefault(file.Path)?.Version ?? "",
            })
        );
        var bytes = changes.Sum(each => each.Size);
        using var progress = ProgressDisplay.OnConsole();
        await Console.Error.WriteLineAsync(
            $"{claim.Key}: copying {ProgressDisplay.Size(bytes)} to the claim {claim.Name}"
        );
        using var bar = progress.Start(claim.Key, bytes);
        WriteFiles request = new()
        {
            Path = Top,
            InPlace = true,
            Flush = true,
        };
        var skipped = (await pod.WriteAsync(request, changes, open, bar, token)).ConvertAll(each => each.Path);
        foreach (var file in copy.ExceptBy(skipped, each => each.Path))
            Remote[file.Path] = file;
        foreach (var path in remove.Except(skipped))
            Index.Remove(path);
        return skipped;
    }

    /// <summary>Notes each of these paths that has its version in the claim now.</summary>
    public Task SaveIndexAsync(
        IReadOnlyDictionary<string, string> versions,
        Func<string, SyncedFile> describe,
        CancellationToken token
    )
    {
        foreach (var (path, version) in versions)
        {
            if (version == Remote.GetValueOrDefault(path)?.Version && version != Index.GetValueOrDefault(path)?.Version)
                Index[path] = describe(path);
        }

        return WriteAsync(IndexName, Index, ClaimJson.Default.DictionaryStringSyncedFile, token);
    }

    /// <summary>A path beside the content, which no service sees.</summary>
    public string Aside(string name) => $"/{claim.IndexClaim}/{name}";

    /// <returns>Null if there is no such record.</returns>
    public async Task<T?> ReadAsync<T>(string name, JsonTypeInfo<T> type, CancellationToken token)
        where T : class
    {
        ReadFiles request = new() { Path = Aside(name), Content = true };
        var stored = _stored[name] = await pod.OutputAsync(new() { Read = request }, token);
        try
        {
            return stored.Length == 0 ? null : JsonSerializer.Deserialize(stored, type);
        }
        catch (JsonException damaged)
        {
            throw new CliException($"{name} in the claim {claim.IndexClaim} is damaged: {damaged.Message}");
        }
    }

    public async Task WriteAsync<T>(string name, T record, JsonTypeInfo<T> type, CancellationToken token)
    {
        var updated = JsonSerializer.SerializeToUtf8Bytes(record, type);
        if (updated.AsSpan().SequenceEqual(_stored.GetValueOrDefault(name)))
            return;
        await pod.WriteAsync(
            new() { Path = Aside(name), Flush = true },
            [new() { Mode = ContainerFile.FileType | 0b110_000_000, Size = updated.Length }],
            _ => new MemoryStream(updated),
            null,
            token
        );
        _stored[name] = updated;
    }

    public void Warn(List<string> paths, string problem)
    {
        foreach (var path in paths.Take(MaxNamed))
            Console.Error.WriteLine($"warning: {SlashPath.Join(claim.Key, path)} {problem}");
        if (paths.Count > MaxNamed)
            Console.Error.WriteLine($"warning: the same goes for {paths.Count - MaxNamed:N0} more in {claim.Key}");
    }
}

[JsonSerializable(typeof(Dictionary<string, SyncedFile>))]
[JsonSerializable(typeof(FileHistory))]
sealed partial class ClaimJson : JsonSerializerContext;
