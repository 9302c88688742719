using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Deploy;
using Orchestrator.Manifests;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Cli.Commands.Applications.Deploy;

/// <summary>
/// Stores each release as compressed JSON in a Secret, <c>PROJECT.release.N</c>, and the rest of a large one in further
/// parts. They lack the project's label, so that no command reads or removes them by the way.
/// </summary>
sealed class ReleaseSecrets(ProjectObjects objects)
{
    const string Type = "orchestrator/release",
        Key = "release.json.gz",
        PartsKey = "parts";

    /// <summary>An object is stored twice (as applied, and live) within 1.5 MiB, in base64.</summary>
    const int PartBytes = 512 << 10;

    const int MaxParts = 16;

    /// <summary>Bounds what a damaged object can expand to.</summary>
    const int MaxJsonBytes = 64 << 20;

    public static bool IsDamage(Exception failure) =>
        failure is JsonException or InvalidDataException or FormatException or NotSupportedException;

    public static byte[] Pack(Release release)
    {
        using MemoryStream packed = new();
        using (GZipStream gzip = new(packed, CompressionLevel.Optimal))
            JsonSerializer.Serialize(gzip, release, DeployJson.Default.Release);
        return packed.ToArray();
    }

    public static Release Unpack(byte[] packed)
    {
        using GZipStream gzip = new(new MemoryStream(packed), CompressionMode.Decompress);
        var plain = GC.AllocateUninitializedArray<byte>(MaxJsonBytes);
        var length = gzip.ReadAtLeast(plain, plain.Length, throwOnEndOfStream: false);
        return JsonSerializer.Deserialize(plain.AsSpan(0, length), DeployJson.Default.Release)
            ?? throw new JsonException("it is null");
    }

    /// <summary>Writes all parts but the first, which makes the release exist.</summary>
    /// <returns>The first. It is immutable, so of two runs that chose one number, the second fails whole.</returns>
    public async Task<ManifestObject> PrepareAsync(int number, Release release, CancellationToken token)
    {
        var parts = Pack(release).Chunk(PartBytes).ToList();
        if (parts.Count > MaxParts)
            throw new CliException(
                $"the release is larger than {MaxParts * PartBytes >> 20} MiB; put the files that it mounts into the image"
            );
        foreach (var (index, part) in parts.Index().Skip(1))
            await objects.ApplyAsync([Manifest(KeyOf(number, index), part)], token);
        var (key, json) = (KeyOf(number, 0), Manifest(KeyOf(number, 0), parts[0]));
        json["immutable"] = true;
        json.At("data")[PartsKey] = Convert.ToBase64String([(byte)parts.Count]);
        return new(
            new($"release {number}", 0, 0),
            json,
            new Secret
            {
                Metadata = new() { Name = key.Name, Namespace = key.Namespace },
            }
        );
    }

    /// <returns>Null if it has been deleted.</returns>
    /// <exception cref="CliException">It is damaged.</exception>
    public async Task<Release?> ReadAsync(int number, CancellationToken token)
    {
        if (await objects.FindAsync(KeyOf(number, 0), token) is not Secret first)
            return null;
        try
        {
            List<byte> packed = [.. Bytes(first, Key)];
            for (var index = 1; index < CountOf(first); index++)
                packed.AddRange(Bytes(await objects.FindAsync(KeyOf(number, index), token) as Secret, Key));
            return Unpack([.. packed]);
        }
        catch (Exception damaged) when (IsDamage(damaged))
        {
            // The parser's message may quote a value.
            throw new CliException($"secret/{first.Name} is damaged; delete it to go on without that release");
        }
    }

    /// <summary>The numbers of the stored releases, for when their list is lost. It reads all of them.</summary>
    public async Task<List<int>> NumbersAsync(CancellationToken token) =>
        [
            .. (await AllAsync(token))
                .Where(each => each.Immutable)
                .Select(each => int.TryParse(each.Name.Split('.')[^1], out var number) ? number : 0)
                .Where(number => number > 0)
                .Order(),
        ];

    public async Task DeleteAsync(int number, CancellationToken token)
    {
        var count = await objects.FindAsync(KeyOf(number, 0), token) is Secret first ? CountOf(first) : 0;
        for (var index = count - 1; index >= 0; index--)
            await objects.BeginDeleteAsync(KeyOf(number, index), uid: "", token);
    }

    public async Task DeleteAllAsync(CancellationToken token)
    {
        foreach (var secret in await AllAsync(token))
            await objects.BeginDeleteAsync(secret.Key, secret.Metadata.Uid, token);
    }

    static byte[] Bytes(Secret? secret, string key) =>
        Convert.FromBase64String(secret?.Data.GetValueOrDefault(key) ?? "");

    static int CountOf(Secret first) => Bytes(first, PartsKey) is [<= MaxParts and var count] ? count : 1;

    async Task<IEnumerable<Secret>> AllAsync(CancellationToken token) =>
        (
            await new Query(
                objects.Namespace,
                $"{ReleaseAnnotations.ReleaseOfLabel}={ComposeNames.LabelValue(objects.Project)}"
            ).FindAsync(objects.Cluster, new(KnownKinds.Of(Secret.KindName), null), token)
        ).Cast<Secret>();

    ResourceKey KeyOf(int number, int part) =>
        new(
            Secret.KindName,
            objects.Namespace,
            $"{ComposeNames.ObjectName(objects.Project)}.release.{number}{(part == 0 ? "" : $".{part}")}"
        );

    JsonObject Manifest(ResourceKey key, byte[] part)
    {
        JsonObject json = new()
        {
            ["apiVersion"] = "v1",
            ["kind"] = Secret.KindName,
            ["type"] = Type,
        };
        (json.At("metadata")["name"], json.At("metadata")["namespace"]) = (key.Name, key.Namespace);
        json.At("metadata", "labels")[ReleaseAnnotations.ReleaseOfLabel] = ComposeNames.LabelValue(objects.Project);
        json.At("data")[Key] = Convert.ToBase64String(part);
        return json;
    }
}
