using Orchestrator.Dockerfiles.Planning;

namespace Orchestrator.Dockerfiles.Tests;

public sealed class ProblemTests
{
    [Theory]
    [InlineData("RUNN true", "unknown instruction RUNN; did you mean RUN?")]
    [InlineData("COYP a b", "did you mean COPY?")]
    [InlineData("RUN\u00A0true", "invisible character U+00A0")]
    [InlineData("RUN", "RUN needs an argument")]
    [InlineData("COPY a", "needs a source and a destination")]
    [InlineData("COPY --frm=a a b", "COPY has no flag --frm")]
    [InlineData("COPY --link --link a b", "--link is given twice")]
    [InlineData("COPY --chown a b", "--chown needs a value")]
    [InlineData("COPY --chmod=999 a b", "--chmod=999 is not a mode")]
    [InlineData("COPY --from=0 a b", "does not name a stage before this one")]
    [InlineData("COPY --from=later a b\nFROM scratch AS later\nFROM first", "does not name a stage before this one")]
    [InlineData("COPY a[ b", "unclosed [...]")]
    [InlineData("COPY https://example.com/a b", "use ADD")]
    [InlineData("COPY <<A\nA", "needs a source and a destination")]
    [InlineData("ADD https://example.com/a.git#main /a", "Git repository as a source is not supported")]
    [InlineData("ADD --checksum=md5:00 https://example.com/a /a", "--checksum takes")]
    [InlineData("ADD --checksum=sha256:00 a /a", "exactly one source, which is a URL")]
    [InlineData("RUN --mount=type=ssh true", "type=ssh is not supported")]
    [InlineData("RUN --mount=type=cache true", "needs a target")]
    [InlineData("RUN --mount=type=tmpfs,target=/a,uid=1 true", "has no option \"uid\"")]
    [InlineData("RUN --network=host true", "--network=host is not supported")]
    [InlineData("RUN --security=insecure true", "--security=insecure is not supported")]
    [InlineData("RUN --device=gpu true", "--device is not supported")]
    [InlineData("RUN <<END\necho\n END", "the heredoc is not closed")]
    [InlineData("CMD [\"a\", 1]", "only strings")]
    [InlineData("SHELL sh -c", "SHELL takes a JSON array")]
    [InlineData("ENV A", "needs a value")]
    [InlineData("ENV A=b c", "\"c\" is not name=value")]
    [InlineData("ENV A=\"b", "a closing \" is missing")]
    [InlineData("ENV A=${B", "a closing } is missing")]
    [InlineData("ENV A=${B:1:2}", "the modifier :1")]
    [InlineData("ENV A=\"${B:?set it}\"", "B: set it")]
    [InlineData("EXPOSE 70000", "is not a port")]
    [InlineData("EXPOSE 80/http", "is not a port")]
    [InlineData("STOPSIGNAL SIGNOPE", "is not a signal")]
    [InlineData("HEALTHCHECK --interval=5 CMD true", "is not a duration")]
    [InlineData("HEALTHCHECK true", "takes NONE, or CMD")]
    [InlineData("ONBUILD FROM a", "FROM is not allowed after ONBUILD")]
    [InlineData("FROM a b", "FROM image AS name")]
    [InlineData("FROM a AS 1st", "the stage name")]
    [InlineData("FROM $UNDECLARED", "declare it with ARG")]
    [InlineData("FROM --platform=linux/arm64 a", "--platform=linux/arm64 is not supported")]
    [InlineData("RUN a\0", "NUL character")]
    public void A_mistake_is_named_with_its_line(string instruction, string message)
    {
        var problem = Given.Problems($"FROM scratch AS first\n# comment\nRUN a \\\n  b\n{instruction}\n");
        Assert.StartsWith("Dockerfile:5: ", problem, StringComparison.Ordinal);
        Assert.Contains(message, problem, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', problem);
    }

    [Theory]
    [InlineData("", "Dockerfile:1: the file has no FROM instruction")]
    [InlineData("\nRUN a\nRUN b\nFROM a", "Dockerfile:2: RUN needs a FROM before it")]
    [InlineData("FROM a\rRUN b", "Dockerfile:1: lines end with CR alone; save the file with LF or CRLF")]
    [InlineData("FORM a\nRUN b", "Dockerfile:1: unknown instruction FORM; did you mean FROM?")]
    [InlineData("# escape=x\nFROM a", "Dockerfile:1: the escape character must be \\ or `, not x")]
    [InlineData(
        "#syntax=a/b\nFROM a",
        "Dockerfile:1: the frontend a/b is not supported; only docker/dockerfile is built in"
    )]
    [InlineData(
        "FROM a\nUSER\nWORKDIR",
        "Dockerfile:2: USER needs an argument\nDockerfile:3: WORKDIR needs an argument"
    )]
    public void All_mistakes_are_listed_once(string text, string problems) =>
        Assert.Equal(problems, Given.Problems(text));

    [Fact]
    public void An_unknown_target_lists_the_stages()
    {
        var result = Given.Plan("FROM a AS one\nFROM b AS two", new BuildSettings("amd64") { Target = "three" });
        Assert.Equal(
            "there is no stage three; its stages are one, two",
            Assert.IsType<PlanResult.Invalid>(result).Problems[0].Message
        );
    }

    [Fact]
    public void Runaway_expansion_is_rejected()
    {
        Assert.Contains(
            "expand to more than",
            Given.Problems("FROM a\nENV A=x\n" + Repeat("ENV A=$A$A\n")),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "nested more than",
            Given.Problems("FROM a\nENV A=" + Repeat("${A:-")),
            StringComparison.Ordinal
        );

        static string Repeat(string text) => string.Concat(Enumerable.Repeat(text, 10_000));
    }
}
