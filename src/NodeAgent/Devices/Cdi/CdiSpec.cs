using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Orchestrator.NodeAgent.Devices.Cdi;

/// <summary>A CDI file. An unknown field, as for Intel RDT or network devices, is an error.</summary>
/// <param name="ContainerEdits">Applied once if any of its devices is used.</param>
sealed record CdiSpec(
    string CdiVersion,
    string Kind,
    IReadOnlyList<CdiDevice> Devices,
    ContainerEdits? ContainerEdits = null,
    IReadOnlyDictionary<string, string>? Annotations = null
)
{
    const int MaxDepth = 16;

    static readonly string[] HookNames =
    [
        "prestart",
        "createRuntime",
        "createContainer",
        "startContainer",
        "poststart",
        "poststop",
    ];

    /// <summary>Reads YAML or JSON.</summary>
    /// <exception cref="FormatException">The message names the place.</exception>
    public static CdiSpec Parse(string text)
    {
        try
        {
            Parser parser = new(new StringReader(text));
            parser.Consume<StreamStart>();
            parser.Consume<DocumentStart>();
            var spec = Read(parser, 0).Deserialize(CdiJson.Default.CdiSpec) ?? throw new FormatException("it is empty");
            parser.Consume<DocumentEnd>();
            parser.Consume<StreamEnd>();
            Validate(spec.ContainerEdits ?? new(), "containerEdits");
            foreach (var device in spec.Devices)
                Validate(device.ContainerEdits, $"device {device.Name}");
            return spec;
        }
        catch (YamlException failure)
        {
            throw new FormatException($"line {failure.Start.Line}: {failure.Message}", failure);
        }
        catch (JsonException failure)
        {
            throw new FormatException($"{failure.Path}: {Describe(failure)}", failure);
        }
        catch (InvalidOperationException failure)
        {
            throw new FormatException("it is not valid YAML", failure); // YamlDotNet's scanner, for some open brackets
        }
    }

    // The serializer's messages name our types.
    static string Describe(JsonException failure) =>
        failure.Message.Split("required properties including: ") is [_, var fields]
            ? $"lacks {fields.TrimEnd('.')}"
            : "unsupported field, or a value of the wrong type";

    static void Validate(ContainerEdits edits, string place)
    {
        foreach (var variable in edits.Env)
            Require(variable.IndexOf('=', StringComparison.Ordinal) > 0, $"env \"{variable}\" is not NAME=value");
        foreach (var hook in edits.Hooks)
            Require(HookNames.Contains(hook.HookName), $"unknown hookName \"{hook.HookName}\"");
        foreach (var node in edits.DeviceNodes)
        {
            Require(node.Type is null or "" or "b" or "c" or "u" or "p", $"unknown type \"{node.Type}\"");
            Require(
                node.Permissions is null or "none" || node.Permissions.All("rwm".Contains),
                $"permissions \"{node.Permissions}\" are not of r, w and m"
            );
        }

        void Require(bool holds, string problem)
        {
            if (!holds)
                throw new FormatException($"{place}: {problem}");
        }
    }

    /// <summary>Scalars become strings, which the serializer also reads as numbers. Null counts as absent.</summary>
    static JsonNode? Read(Parser parser, int depth, bool isMode = false)
    {
        var next = parser.Consume<ParsingEvent>();
        switch (next)
        {
            case Scalar { Style: ScalarStyle.Plain, Value: "" or "~" or "null" }:
                return null;
            case Scalar { Value: ['0', _, ..] and { Length: < 9 } octal } when isMode:
                return Convert.ToUInt32(octal.Replace('o', '0'), 8);
            case Scalar scalar:
                return scalar.Value;
            case SequenceStart when depth < MaxDepth:
                JsonArray items = [];
                while (!parser.TryConsume<SequenceEnd>(out _))
                    items.Add(Read(parser, depth + 1) ?? throw Error(next, "the list has an empty item"));
                return items;
            case MappingStart when depth < MaxDepth:
                JsonObject fields = [];
                while (!parser.TryConsume<MappingEnd>(out _))
                {
                    var key = parser.Consume<Scalar>();
                    if (
                        Read(parser, depth + 1, key.Value == "fileMode") is { } value
                        && !fields.TryAdd(key.Value, value)
                    )
                        throw Error(key, $"{key.Value} is set twice");
                }

                return fields;
            default:
                throw Error(next, next is AnchorAlias ? "aliases are not supported" : "it is nested too deeply");
        }

        static YamlException Error(ParsingEvent at, string message) => new(at.Start, at.End, message);
    }
}

sealed record CdiDevice(
    string Name,
    ContainerEdits ContainerEdits,
    IReadOnlyDictionary<string, string>? Annotations = null
);

[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(CdiSpec))]
sealed partial class CdiJson : JsonSerializerContext;
