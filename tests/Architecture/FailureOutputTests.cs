using Xunit.Sdk;

namespace Orchestrator.Architecture;

public sealed class FailureOutputTests
{
    [Fact]
    public void A_failed_assertion_prints_the_whole_value()
    {
        var text = string.Join(' ', Enumerable.Range(0, 100));
        string[] list = [.. text.Split(' '), text];
        Action[] assertions =
        [
            () => Assert.Equal("other", text),
            () => Assert.Equal(["other"], list),
            () => Assert.Equal((0, "other"), (0, text)),
            () => Assert.Contains("other", text, StringComparison.Ordinal),
            () => Assert.Matches("other", text),
            () => Assert.Empty(list),
            () => Assert.Null(text),
        ];

        Assert.All(assertions, each => Assert.Contains(text, Assert.ThrowsAny<XunitException>(each).Message));
    }
}
