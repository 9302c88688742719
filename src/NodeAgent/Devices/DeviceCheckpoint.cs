using System.Text.Json;
using System.Text.Json.Serialization;
using Orchestrator.Contracts;

namespace Orchestrator.NodeAgent.Devices;

/// <summary>What outlasts the agent: the devices of each resource by number, and who holds them.</summary>
sealed record DeviceCheckpoint(
    int Version,
    IReadOnlyDictionary<string, IReadOnlyList<string>> Devices,
    IReadOnlyList<DeviceGrant> Grants
)
{
    public const int CurrentVersion = 1;

    /// <summary>Null if there is none.</summary>
    /// <exception cref="JsonException">It is damaged, or of another version.</exception>
    public static DeviceCheckpoint? Read(string path)
    {
        if (!File.Exists(path))
            return null;
        var read = JsonSerializer.Deserialize(File.ReadAllBytes(path), CheckpointJson.Default.DeviceCheckpoint);
        return
            read is { Version: CurrentVersion }
            && read.Devices.Values.Concat(read.Grants.Select(grant => grant?.Ids)).All(IsList)
            ? read
            : throw new JsonException($"it is not a device checkpoint of version {CurrentVersion}");

        static bool IsList(IReadOnlyList<string>? ids) =>
            ids is not null && ids.OfType<string>().Distinct().Count() == ids.Count;
    }

    public void Write(string path) =>
        DurableFile.Replace(path, JsonSerializer.SerializeToUtf8Bytes(this, CheckpointJson.Default.DeviceCheckpoint));
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(DeviceCheckpoint))]
sealed partial class CheckpointJson : JsonSerializerContext;
