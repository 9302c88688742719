using System.Text.Json;
using System.Text.Json.Serialization;
using Orchestrator.Contracts;

namespace Orchestrator.NodeAgent.Networking.WireGuard;

sealed record KeyPair(string Private, string Public, DateTimeOffset Created)
{
    /// <summary>Up to a quarter early, by the key's bits, so that nodes that began together do not rotate together.</summary>
    public bool IsDue(TimeSpan lifetime, DateTimeOffset now) =>
        (now - Created).Duration() >= lifetime * (1 - (Convert.FromBase64String(Public)[0] / 1024.0));

    public override string ToString() => Public;
}

/// <summary>The node's key file. Private keys never leave the machine.</summary>
/// <param name="Next">Announced, and not in use yet.</param>
sealed record WireGuardKeys(KeyPair Current, KeyPair? Next = null)
{
    const int KeyBytes = 32;

    /// <returns>Null if there is no file.</returns>
    /// <exception cref="JsonException">It is damaged.</exception>
    public static WireGuardKeys? Load(string path)
    {
        if (!File.Exists(path))
            return null;
        var keys = JsonSerializer.Deserialize(File.ReadAllText(path), WireGuardJson.Default.WireGuardKeys);
        return keys is not null && IsValid(keys.Current) && IsValid(keys.Next ?? keys.Current)
            ? keys
            : throw new JsonException("it holds no valid key");

        static bool IsValid(KeyPair? pair) => IsKey(pair?.Private) && IsKey(pair?.Public);

        static bool IsKey(string? text) =>
            System.Buffers.Text.Base64.IsValid(text, out var length) && length == KeyBytes;
    }

    public WireGuardKeys Save(string path)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(this, WireGuardJson.Default.WireGuardKeys);
        DurableFile.Replace(path, json, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        return this;
    }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(WireGuardKeys))]
sealed partial class WireGuardJson : JsonSerializerContext;
