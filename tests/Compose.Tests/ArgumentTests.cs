using Orchestrator.Cli.Commands.Compose;

namespace Orchestrator.Compose.Tests;

public sealed class ArgumentTests
{
    [Theory]
    [InlineData("compose logs -n 5 -f app", "compose logs --tail 5 --follow app")]
    [InlineData("-n shop compose -p logs logs -fn5", "-n shop compose -p logs logs --follow --tail 5")]
    [InlineData("compose logs -n shop -f a.yml", null)]
    [InlineData("logs compose -f", null)]
    [InlineData("compose rm -sfv", "compose rm --stop --force -v")]
    [InlineData("compose -s host kill -s HUP", "compose -s host kill --signal HUP")]
    [InlineData("compose exec -itu root db ls -n", "compose exec -itu root db -- ls -n")]
    [InlineData("compose exec db -- ls", null)]
    [InlineData("compose run -p 80:80 web -p 1", "compose run --publish 80:80 web -- -p 1")]
    [InlineData("compose run -e", null)]
    public void Docker_s_short_options_win_after_the_verb(string line, string? rewritten) =>
        Assert.Equal(rewritten ?? line, string.Join(' ', ComposeArguments.Plain(line.Split(' '))));
}
