using Orchestrator.Cli.Output;

namespace Orchestrator.Cli.Tests;

[Collection(ApiCluster.Collection)]
public sealed class TerminalTextTests
{
    [Theory]
    [InlineData("plain ü 日本", "plain ü 日本")]
    [InlineData("\e[2Jx", @"\x1b[2Jx")]
    [InlineData("\e]52;c;aGk=\a", @"\x1b]52;c;aGk=\x07")]
    [InlineData("\u009b31m\u007f", @"\x9b31m\x7f")]
    [InlineData("ok\rforged\b", @"ok\x0dforged\x08")]
    [InlineData("a\nb\r\nc\td", "a b c d")]
    [InlineData("abc\u202efed\u2066", @"abc\u202efed\u2066")]
    public void A_cell_is_one_line_of_text_and_the_next_column_stays_aligned(string cell, string shown) =>
        Assert.Equal(
            $"{"A".PadRight(shown.Length)}   B\n{shown}   b\n",
            TextTable.Text(
                ["A", "B"],
                [
                    [cell, "b"],
                ]
            )
        );

    [Theory]
    [InlineData("get events")]
    [InlineData("describe configmap/notes")]
    [InlineData("history configmap/notes")]
    [InlineData("diff --from 1")]
    public async Task What_users_wrote_reaches_the_terminal_as_text(string command)
    {
        const string Text = """ "\e[2Jforged" """;
        await using var cluster = await ApiCluster.StartAsync();
        await cluster.ApplyAsync("{apiVersion: v1, kind: ConfigMap, metadata: {name: notes}, data: {a: b}}");
        var revision = cluster.Stored<Model.Meta.Resource>("configmap/notes").Metadata.ResourceVersion;
        await cluster.ApplyAsync(
            $"{{apiVersion: v1, kind: ConfigMap, metadata: {{name: notes}}, data: {{a: {Text}}}}}"
        );
        await cluster.CreateAsKubectlAsync(
            $"{{apiVersion: v1, kind: Event, metadata: {{name: e}}, message: {Text}, "
                + "involvedObject: {kind: Pod, name: web, namespace: default}}"
        );

        var output = (await cluster.TryAsync(command.Replace("--from 1", $"--from {revision}"))).Output;

        Assert.Contains(@"\x1b[2Jforged", output, StringComparison.Ordinal);
        Assert.DoesNotContain('\e', output);
    }
}
