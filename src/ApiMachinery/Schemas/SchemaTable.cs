using System.Globalization;
using System.Text.Json;

namespace Orchestrator.ApiMachinery.Schemas;

/// <summary>Parses the types in schemas.txt, each on first use. Only <see cref="Load"/> needs a lock.</summary>
/// <remarks>
/// A type is a line <c>NAME [apiVersion=V] [atomic]</c> and an indented line for each field:
/// <c>NAME TYPE PROTOBUF-NUMBER ATTRIBUTE...</c>. TYPE is written as in Go, with <c>{}T</c> for a map of T. Type names lack
/// the prefix <c>io.k8s.</c>, and their package too if it is that of the field. Field numbers in inline structs are dotted.
/// A space in an attribute is <c>%20</c>.
/// </remarks>
sealed class SchemaTable
{
    public const string Prefix = "io.k8s.";
    const string Meta = "apimachinery.pkg.apis.meta.v1.";
    const string Extensions = "apiextensions-apiserver.pkg.apis.apiextensions.v1.";

    readonly string _text = GeneratedTable.Read("schemas.txt");
    readonly Dictionary<string, int> _offsets = [];
    readonly Dictionary<string, Schema> _loaded = [];
    readonly Dictionary<string, JsonElement> _defaults = [];

    public SchemaTable()
    {
        for (var offset = 0; offset < _text.Length; offset = _text.IndexOf('\n', offset) + 1)
        {
            if (_text[offset] == ' ')
                continue;
            var header = WordsAt(offset);
            _offsets.Add(header[0], offset);
            if (Attribute(header, "apiVersion=") is { } apiVersion)
                NamesByKind.Add($"{apiVersion} {header[0].AsSpan(header[0].LastIndexOf('.') + 1)}", header[0]);
        }
    }

    /// <summary>Type names by <c>APIVERSION KIND</c>.</summary>
    public Dictionary<string, string> NamesByKind { get; } = [];

    public bool Declares(string name) => _offsets.ContainsKey(name);

    /// <param name="name">Without the prefix, such as <c>api.core.v1.Pod</c>.</param>
    public Schema Load(string name)
    {
        if (_loaded.TryGetValue(name, out var schema))
            return schema;
        if (!_offsets.TryGetValue(name, out var offset))
            return _loaded[name] = BuiltIn(name);

        var isAtomic = WordsAt(offset)[^1] == "atomic";
        var fields = new Dictionary<string, SchemaField>();
        _loaded[name] = schema = new()
        {
            Type = SchemaType.Struct,
            Name = Prefix + name,
            IsAtomic = isAtomic,
            Fields = fields,
        };
        var package = name[..(name.LastIndexOf('.') + 1)];
        while ((offset = _text.IndexOf('\n', offset) + 1) < _text.Length && _text[offset] == ' ')
        {
            var field = ParseField(WordsAt(offset + 2), package);
            fields.Add(field.Name, field);
        }

        return schema;
    }

    SchemaField ParseField(string[] words, string package)
    {
        var patch = Attribute(words, "patch=") ?? "";
        return new(words[0], ParseType(words[1].TrimStart('*'), package, words))
        {
            ProtobufPath =
                words[2] == "-"
                    ? []
                    : Array.ConvertAll(words[2].Split('.'), each => int.Parse(each, CultureInfo.InvariantCulture)),
            IsPointer = words[1][0] == '*',
            OmitEmpty = Array.IndexOf(words, "omitempty", 3) >= 0,
            OmitZero = Array.IndexOf(words, "omitzero", 3) >= 0,
            IsRequired = Array.IndexOf(words, "required", 3) >= 0,
            PatchStrategy =
                (patch.Contains("merge", StringComparison.Ordinal) ? PatchStrategy.Merge : 0)
                | (patch.Contains("retainKeys", StringComparison.Ordinal) ? PatchStrategy.RetainKeys : 0)
                | (patch.Contains("replace", StringComparison.Ordinal) ? PatchStrategy.Replace : 0),
            PatchMergeKey = Attribute(words, "mergeKey="),
            Default = Attribute(words, "default=") is { } json ? ParseDefault(json) : null,
        };
    }

    /// <param name="words">The line of the field, whose attributes apply to its outermost type.</param>
    Schema ParseType(string type, string package, string[] words)
    {
        var mapType = Attribute(words, "map=");
        var enumeration = Attribute(words, "enum=");
        if (type[0] is '[' or '{')
        {
            var items = ParseType(type[2..], package, enumeration is null ? [] : ["", $"enum={enumeration}"]);
            return type[0] == '['
                ? ArrayOf(items, words)
                : new()
                {
                    Type = SchemaType.Map,
                    Items = items,
                    IsAtomic = mapType == "atomic",
                };
        }

        if (enumeration is not null)
            return new() { Type = SchemaType.Text, EnumValues = enumeration.Split(',') };

        var schema = Load(char.IsAsciiLetterUpper(type[0]) ? package + type : type);
        return mapType is null || schema.IsAtomic == (mapType == "atomic")
            ? schema
            : new()
            {
                Type = schema.Type,
                Name = schema.Name,
                Fields = schema.Fields,
                IsAtomic = !schema.IsAtomic,
            };
    }

    /// <summary>Without a declared list type, server-side apply follows the patch strategy.</summary>
    static Schema ArrayOf(Schema items, string[] words)
    {
        var merges = Attribute(words, "patch=")?.Contains("merge", StringComparison.Ordinal) == true;
        var keys = (Attribute(words, "keys=") ?? Attribute(words, "mergeKey="))?.Split(',');
        var listType = Attribute(words, "list=") switch
        {
            "map" => ListType.Map,
            "set" => ListType.Set,
            null when merges => keys is null ? ListType.Set : ListType.Map,
            _ => ListType.Atomic,
        };
        return new()
        {
            Type = SchemaType.Array,
            Items = items,
            ListType = listType,
            ListMapKeys = listType == ListType.Map ? keys! : [], // upstream declares keys for every map list
        };
    }

    /// <summary>Primitives, and the types with a JSON encoding of their own.</summary>
    Schema BuiltIn(string name)
    {
        return name switch
        {
            "string" => new() { Type = SchemaType.Text },
            "bytes" => new() { Type = SchemaType.Bytes },
            "bool" => new() { Type = SchemaType.Boolean },
            "int32" => new() { Type = SchemaType.Integer32 },
            "int64" => new() { Type = SchemaType.Integer64 },
            "float64" => new() { Type = SchemaType.Number },
            "apimachinery.pkg.api.resource.Quantity" => Named(SchemaType.Quantity),
            "apimachinery.pkg.util.intstr.IntOrString" => Named(SchemaType.IntOrString),
            Meta + "Time" => Named(SchemaType.Time),
            Meta + "MicroTime" => Named(SchemaType.MicroTime),
            Meta + "FieldsV1" or Extensions + "JSON" or "apimachinery.pkg.runtime.RawExtension" => OneOf(),
            Extensions + "JSONSchemaPropsOrArray" => OneOf(Props(), ArrayOf(Props(), [])),
            Extensions + "JSONSchemaPropsOrBool" => OneOf(Load("bool"), Props()),
            Extensions + "JSONSchemaPropsOrStringArray" => OneOf(Props(), ArrayOf(Load("string"), [])),
            Extensions + "CustomResourceSubresourceStatus" => Named(SchemaType.Struct),
            _ => throw new InvalidDataException($"schemas.txt refers to the undefined type {name}"),
        };

        Schema Named(SchemaType type) => new() { Type = type, Name = Prefix + name };

        Schema Props() => Load(Extensions + "JSONSchemaProps");

        Schema OneOf(params Schema[] alternatives) =>
            new()
            {
                Type = SchemaType.Any,
                Name = Prefix + name,
                IsAtomic = true,
                Alternatives = alternatives,
            };
    }

    JsonElement ParseDefault(string json) =>
        _defaults.TryGetValue(json, out var value) ? value : _defaults[json] = JsonElement.Parse(json);

    string[] WordsAt(int offset) => _text[offset.._text.IndexOf('\n', offset)].Split(' ');

    static string? Attribute(string[] words, string prefix)
    {
        for (var i = 1; i < words.Length; i++)
            if (words[i].StartsWith(prefix, StringComparison.Ordinal))
                return words[i][prefix.Length..].Replace("%20", " ", StringComparison.Ordinal);
        return null;
    }
}
