using System.Text.Json;
using System.Text.Json.Serialization;

namespace Orchestrator.Compose.Conversion;

/// <summary>What Docker takes from an image's configuration and a pod does not. Times are seconds; null is the default.</summary>
/// <param name="Test">The command of its HEALTHCHECK, after CMD or CMD-SHELL; empty without one.</param>
public sealed record ImageSettings(IReadOnlyList<string> Test, IReadOnlyList<string> Volumes)
{
    /// <summary>On an image of <c>compose build --build-arg</c>. Its value is the image's name, as labels are inherited.</summary>
    public const string BuildArgsLabel = "compose.orchestrator/built-with-arguments";

    /// <summary>The value of <see cref="BuildArgsLabel"/>.</summary>
    [JsonIgnore]
    public string? BuiltWithArgsAs { get; init; }

    public int? Interval { get; init; }

    /// <summary>Of its EXPOSE, such as 80/tcp.</summary>
    public IReadOnlyList<string> Ports { get; init; } = [];

    public int? Timeout { get; init; }

    public int? StartPeriod { get; init; }

    public int? Retries { get; init; }

    /// <summary>Parts of another type are taken as absent. Source: Docker's image specification 1.3, "Healthcheck".</summary>
    /// <exception cref="JsonException">It is not JSON.</exception>
    public static ImageSettings Read(byte[] configuration)
    {
        using var document = JsonDocument.Parse(configuration);
        var config = Field(document.RootElement, "config", JsonValueKind.Object);
        var check = Field(config, "Healthcheck", JsonValueKind.Object);
        var test = Field(check, "Test", JsonValueKind.Array)?.EnumerateArray().Select(each => $"{each}").ToList();
        var volumes = Field(config, "Volumes", JsonValueKind.Object)?.EnumerateObject().Select(each => each.Name);
        return new(test is ["CMD" or "CMD-SHELL", _, ..] ? test : [], [.. volumes ?? []])
        {
            BuiltWithArgsAs = Field(Field(config, "Labels", JsonValueKind.Object), BuildArgsLabel, JsonValueKind.String)
                ?.GetString(),
            Interval = Number("Interval", 1e9),
            Ports =
            [
                .. Field(config, "ExposedPorts", JsonValueKind.Object)?.EnumerateObject().Select(each => each.Name)
                    ?? [],
            ],
            Timeout = Number("Timeout", 1e9),
            StartPeriod = Number("StartPeriod", 1e9),
            Retries = Number("Retries", 1),
        };

        int? Number(string name, double unit) =>
            Field(check, name, JsonValueKind.Number) is { } field && field.TryGetInt64(out var value) && value > 0
                ? (int)Math.Ceiling(value / unit)
                : null;
    }

    static JsonElement? Field(JsonElement? parent, string name, JsonValueKind kind) =>
        parent is { ValueKind: JsonValueKind.Object } some
        && some.TryGetProperty(name, out var field)
        && field.ValueKind == kind
            ? field
            : null;
}
