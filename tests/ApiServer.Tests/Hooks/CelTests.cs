using System.Text.Json.Nodes;
using Orchestrator.ApiServer.Expressions;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests.Hooks;

public sealed class CelTests
{
    [Fact]
    public void The_libraries_compute_what_is_expected() =>
        Assert.All(CelCases.True.Concat(CelCases.Newest), each => Assert.Equal(true, Evaluate(each)));

    [Fact]
    public void Errors_are_found_when_compiling_or_else_when_evaluating()
    {
        Assert.All(CelCases.Malformed, each => Assert.Throws<CelException>(() => Compile(each)));
        Assert.All(CelCases.Errors.Select(Compile), each =>
            Assert.Throws<CelException>(() => each.Evaluate(new Dictionary<string, object?>(), new CelBudget()))
        );
    }

    [Theory]
    [InlineData("(", ")")]
    [InlineData("[", "]")]
    [InlineData("", "+1")]
    [InlineData("", ".a")]
    [InlineData("a?1:", "")]
    public void Deep_nesting_is_rejected(string before, string after) =>
        Assert.Contains(
            "nested too deeply",
            Assert.Throws<CelException>(() => Compile($"{Repeat(before, 10_000)}a{Repeat(after, 10_000)}")).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("['ab']", ".map(x, x + x)", " == []")]
    [InlineData("[[1]]", ".map(x, x + x)", " == []")]
    [InlineData("['aa']", ".map(x, x.replace('a', x))", " == []")]
    [InlineData("[1]", ".map(x, [x, x])", ".all(x, x == x)")]
    [InlineData("[1]", ".map(x, [x, x])", ".flatten(99) == []")]
    [InlineData("[1]", ".map(x, [x, x])", ".all(x, '%s'.format([x]) == '')")]
    [InlineData("lists.range(9999999999)", "", " == []")]
    public void Exponential_growth_runs_out_of_budget(string start, string step, string end) =>
        Assert.True(
            Assert.Throws<CelException>(() => Evaluate($"{start}{Repeat(step, 60)}{end} || true")).IsOverBudget
        );

    [Fact]
    public void A_schema_gives_values_their_types()
    {
        var schema = JsonNode
            .Parse(
                """
                {"type":"object","properties":{"a-b":{"type":"number"},"namespace":{"type":"string","format":"duration"},
                 "unset":{"type":"string"},"set":{"type":"array","x-kubernetes-list-type":"set","items":{"type":"integer"}}}}
                """
            )!
            .AsObject();
        Dictionary<string, CelType> types = new() { ["self"] = CelType.FromSchema(schema) };
        var self = CelJson.From(JsonNode.Parse("""{"a-b":1,"namespace":"1d","unset":null,"set":[1,2]}"""), schema);

        var program = CelProgram.Compile(
            "self.a__dash__b / 2.0 == 0.5 && self.__namespace__ == duration('24h') && !has(self.unset) && self.set + [1] == [2, 1]",
            types
        );

        Assert.Equal(true, program.Evaluate(new Dictionary<string, object?> { ["self"] = self }, new CelBudget()));
        Assert.Equal(
            "undefined field 'typo'",
            Assert.Throws<CelException>(() => CelProgram.Compile("has(self.typo)", types)).Message
        );
    }

    [Fact]
    public void Expressions_with_other_operands_fail_only_with_a_CEL_error()
    {
        var random = new Random(1);
        string[] operands =
        [
            "null",
            "-1",
            "0",
            "9223372036854775807",
            "1u",
            "0.0 / 0.0",
            "''",
            "'%'",
            "'\\\\'",
            "b''",
            "[]",
            "[null, 1]",
            "{}",
            "optional.none()",
        ];
        var parts = CelCases.True.Concat(CelCases.Newest).SelectMany(each => each.Split(" && ")).ToArray();
        for (var i = 0; i < Cases.Or(500, 50_000); i++)
        {
            var source = System.Text.RegularExpressions.Regex.Replace(
                parts[random.Next(parts.Length)],
                @"'[^']*'|\b[0-9]+\b",
                literal => random.Next(3) == 0 ? $"dyn({operands[random.Next(operands.Length)]})" : literal.Value
            );
            var failure = Record.Exception(() => Evaluate(source));
            Assert.True(failure is null or CelException, $"{source}: {failure}");
        }
    }

    static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));

    static CelProgram Compile(string source) => CelProgram.Compile(source, ["a"]);

    static object? Evaluate(string source) =>
        Compile(source).Evaluate(new Dictionary<string, object?>(), new CelBudget());
}
