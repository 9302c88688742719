using System.Text.Json.Nodes;
using Orchestrator.Manifests.Text;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.ApiServer.Tests.Differential;

public sealed class YamlDialectTests
{
    /// <summary>Where YAML versions and parsers disagree.</summary>
    static readonly string[] Snippets =
    [
        "a:\n  b: \"one\ntwo\"",
        "a:\n  b: \"one\n\ttwo\"",
        "a:\n  b: [1,\n2\n]",
        "a:\n  b: {\n  c: 1\n}",
        "a: [x,#c\n z]",
        "a: \"x\"#c\nb: [x]#c\nc: |#c\n  x",
        "a: |\n    \n    level: 3\nb: >-\n   \n   x\n   z\nc: |-\n    \nd: 1",
        "a:\n  b:\n  |\n   x",
        "a: [-]\nb: \"\\'\"\nc: {d:e}\nd: [http://a:80/b, e:]",
        "&k a: 1\nb: *k\nc: &v x\n*v : 2",
        "a: &x {b: 1, c: 1}\nd: {<<: *x, b: 2}",
        "a: {b: 1}\na: {c: 2}",
        "a: [!!str 1, !!int \"1\", !!binary aGk=, !other x, !!float 1, !!bool \"yes\", !!null ~]\nb: !!str",
        "a: [0x1F, -0X1f, 1_000, 0b11, 0o17, 017, -017, 08, +1, 1_, _1, 9223372036854775807, -9223372036854775808]",
        "a: [1., .5, -.5, 1e3, 1e+06, 1.0, 1_0.5, 1e, 1e400, 1.2.3, 1:30, 2001-01-01, -, +, 0x, .]",
        "a: [y, Y, yes, No, ON, off, True, oN, tRUE, ~, Null, nULL, =, <<]",
        "a: x\r\nb: |\r\n  y\r\n  z\r\n",
    ];

    [CondaFact("kubectl")]
    public async Task YAML_means_what_it_means_to_kubectl()
    {
        var documents = Snippets
            .Select(each => $"apiVersion: a.example/v1\nkind: A\nmetadata: {{name: a}}\n{each}\n")
            .ToList();
        var file = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(file, string.Join("---\n", documents));
            var printed = await Shell.TryAsync([
                CondaPrograms.PathOf("kubectl"),
                "label",
                "--local",
                "-f",
                file,
                "a=b",
                @"-o=jsonpath={@}{""\n""}",
            ]);

            Assert.Equal(documents.Count, printed.Succeeded().Lines.Count);
            Assert.All(documents.Zip(printed.Lines), pair =>
            {
                var (ours, theirs) = (YamlBody.Parse(pair.First)!, JsonNode.Parse(pair.Second)!);
                ours["metadata"] = theirs["metadata"]?.DeepClone();
                Assert.True(JsonNode.DeepEquals(ours, theirs), $"{ours.ToJsonString()}\n{pair.Second}");
            });
        }
        finally
        {
            File.Delete(file);
        }
    }
}
