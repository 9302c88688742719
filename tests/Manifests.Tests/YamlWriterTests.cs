using System.Text.Json.Nodes;
using Orchestrator.Manifests.Text;

namespace Orchestrator.Manifests.Tests;

public sealed class YamlWriterTests
{
    [Fact]
    public void Whitespace_in_keys_and_values_round_trips()
    {
        string[] pieces =
        [
            "",
            "a",
            " ",
            "\t",
            "\n",
            "\r",
            "\u0085",
            "\u00a0",
            "\u2028",
            "\u2029",
            "\ufeff",
            "#",
            ":",
            "-",
        ];
        var texts = from first in pieces from second in pieces from third in pieces select first + second + third;

        Assert.All(texts, text =>
        {
            JsonObject json = new() { [text] = new JsonArray(JsonValue.Create(text)), ["value"] = text };
            Assert.Equal(json.ToJsonString(), YamlBody.Parse(YamlWriter.Write(json))?.ToJsonString());
        });
    }
}
