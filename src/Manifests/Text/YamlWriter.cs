using System.Text.Json;
using System.Text.Json.Nodes;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Orchestrator.Manifests.Text;

/// <summary>JSON as YAML that people read and that reads back as the same JSON.</summary>
public static class YamlWriter
{
    public static string Write(JsonNode? json)
    {
        var text = new StringWriter { NewLine = "\n" };
        var emitter = new Emitter(text, new EmitterSettings(bestIndent: 2, bestWidth: int.MaxValue, isCanonical: false, maxSimpleKeyLength: 1024, indentSequences: false));
        emitter.Emit(new StreamStart());
        emitter.Emit(new DocumentStart(null, null, isImplicit: true));
        Emit(emitter, json);
        emitter.Emit(new DocumentEnd(isImplicit: true));
        emitter.Emit(new StreamEnd());
        return text.ToString();
    }

    static void Emit(Emitter emitter, JsonNode? json)
    {
        switch (json)
        {
            case JsonObject map:
                emitter.Emit(new MappingStart(AnchorName.Empty, TagName.Empty, isImplicit: true, map.Count == 0 ? MappingStyle.Flow : MappingStyle.Block));
                foreach (var (name, value) in map)
                {
                    emitter.Emit(Text(name));
                    Emit(emitter, value);
                }

                emitter.Emit(new MappingEnd());
                break;
            case JsonArray list:
                emitter.Emit(new SequenceStart(AnchorName.Empty, TagName.Empty, isImplicit: true, list.Count == 0 ? SequenceStyle.Flow : SequenceStyle.Block));
                foreach (var item in list) Emit(emitter, item);
                emitter.Emit(new SequenceEnd());
                break;
            case null:
                emitter.Emit(Plain("null"));
                break;
            default:
                emitter.Emit(json.GetValueKind() == JsonValueKind.String ? Text(json.GetValue<string>()) : Plain(json.ToJsonString()));
                break;
        }
    }

    static Scalar Plain(string text) => new(AnchorName.Empty, TagName.Empty, text, ScalarStyle.Plain, isPlainImplicit: true, isQuotedImplicit: false);

    // A text that would read as a number, a boolean or nothing needs quotes; several lines read best as a block.
    static Scalar Text(string text)
    {
        var style = text.Length == 0 || Scalars.KindOf(text) != ScalarKind.Text ? ScalarStyle.DoubleQuoted
            : text.AsSpan().ContainsAny("\r\u0085\u2028\u2029") ? ScalarStyle.DoubleQuoted // which a block would turn into plain line ends
            : text.AsSpan().TrimStart('\n') is [] or ['\t', ..] ? ScalarStyle.DoubleQuoted // a block drops a lone newline, and can't start with a tab
            : text.Contains('\n') ? ScalarStyle.Literal
            : text.Contains('\t') ? ScalarStyle.DoubleQuoted // YamlDotNet leaves tabs unquoted, and readers trim them
            : ScalarStyle.Any;
        return new Scalar(AnchorName.Empty, TagName.Empty, text, style, isPlainImplicit: true, isQuotedImplicit: true);
    }
}
