using Orchestrator.Dockerfiles.Planning;

namespace Orchestrator.Dockerfiles.Tests;

public sealed class PlanTests
{
    [Theory]
    [InlineData("$A ${A}x $Ax", "a.b.c a.b.cx ")]
    [InlineData("'$A' \"$A\" \\$A \"\\$A\\n\"", "$A a.b.c $A $A\\n")]
    [InlineData("${EMPTY-d}|${EMPTY:-d}|${UNSET-d}|${EMPTY+s}|${EMPTY:+s}|${UNSET+s}", "|d|d|s||")]
    [InlineData("${UNSET:-${A:+\"in quotes\"}}", "in quotes")]
    [InlineData("${A#*.} ${A##*.} ${A%.*} ${A%%.*} ${A#x}", "b.c c a.b a a.b.c")]
    [InlineData("${A/./-} ${A//./-} ${A/b*/} ${A/?/\\/}", "a-b.c a-b-c a. \\/.b.c")]
    [InlineData("$ 5$ $1x $$", "$ 5$ x ")]
    public void Variables_expand_as_in_BuildKit(string word, string value) =>
        Assert.Contains($"V={value}", Given.Step<RunStep>($"ENV A=a.b.c EMPTY=\nENV V {word}\nRUN true").Environment);

    [Theory]
    [InlineData("RUN a \\\n# comment\n\n  b", "/bin/sh|-c|a   b")]
    [InlineData("run a\\  \r\nb\r\n", "/bin/sh|-c|ab")]
    [InlineData("RUN a # b \\\\", "/bin/sh|-c|a # b \\\\")]
    [InlineData("RUN [\"a\", \"$B\"]", "a|$B")]
    [InlineData("RUN [ -f a ] && b", "/bin/sh|-c|[ -f a ] && b")]
    [InlineData("SHELL [\"bash\", \"-ec\"]\nRUN a", "bash|-ec|a")]
    [InlineData("RUN <<-END\n\ta\n\t# b\n\tEND", "/bin/sh|-c|a\n# b\n")]
    [InlineData("RUN << END\r\na\r\nEND\r\n", "/bin/sh|-c|a\n")]
    [InlineData("RUN python3 <<'A' 3<<B\n1\nA\n2\nB", "/bin/sh|-c|python3 <<'A' 3<<B\n1\nA\n2\nB")]
    [InlineData("RUN echo '<<A' \"<<B\" $((1<<2)) <<<C", "/bin/sh|-c|echo '<<A' \"<<B\" $((1<<2)) <<<C")]
    public void A_command_is_read_as_in_BuildKit(string text, string arguments) =>
        Assert.Equal(arguments, string.Join('|', Given.Step<RunStep>(text).Arguments));

    [Fact]
    public void A_directive_counts_only_at_the_top()
    {
        var run = Given
            .Stages("\uFEFF# syntax=docker.io/docker/dockerfile:1.7-labs\n#ESCAPE = `\nFROM a\nRUN a\\ `\nb")[0]
            .Steps[0];
        Assert.Equal("RUN a\\ b", run.Text);
        Assert.Equal("RUN a `", Given.Stages("# comment\n# escape=`\nFROM a\nRUN a `")[0].Steps[0].Text);
    }

    [Fact]
    public void An_argument_is_visible_from_its_declaration_and_in_derived_stages()
    {
        BuildSettings settings = new("amd64")
        {
            Args = new Dictionary<string, string> { ["GIVEN"] = "given", ["TYPO"] = "x" },
        };
        const string Text = """
            ARG GLOBAL=global HIDDEN=hidden
            FROM --platform=$BUILDPLATFORM base-$TARGETARCH AS one
            RUN true
            ARG GLOBAL GIVEN=default UNSET TARGETPLATFORM
            FROM one
            RUN true
            """;
        var stages = Given.Stages(Text, settings, """{"config":{"Env":["PATH=/p"]}}""");
        Assert.Equal(new Source.Image("base-amd64"), stages[0].Base);
        Assert.Equal(["PATH=/p"], Assert.IsType<RunStep>(stages[0].Steps[0]).Environment);
        Assert.Equal(
            ["PATH=/p", "GLOBAL=global", "GIVEN=given", "TARGETPLATFORM=linux/amd64"],
            Assert.IsType<RunStep>(stages[1].Steps[0]).Environment
        );
        Assert.Equal("""{"Env":["PATH=/p"]}""", stages[1].Config["config"]?.ToJsonString());
        Assert.Equal(
            ["no ARG uses the build argument TYPO"],
            Assert.IsType<PlanResult.Planned>(Given.Plan(Text, settings)).Warnings
        );
    }

    [Fact]
    public void Only_the_stages_that_the_target_needs_are_planned() =>
        Assert.Equal(
            ["copied", "mounted", "stage-3"],
            Given
                .Stages(
                    "FROM a AS Copied\nFROM b AS unused\nRUN --mount=type=ssh a\nFROM c AS mounted\n"
                        + "FROM d\nCOPY --from=COPIED a b\nRUN --mount=from=mounted,dst=/m a"
                )
                .Select(stage => stage.Name)
        );

    [Fact]
    public void Triggers_of_the_base_run_first_at_the_line_of_FROM_and_are_not_passed_on()
    {
        var parent = Given
            .Stages("FROM scratch\nONBUILD COPY <<END /f\n$A\nEND\nONBUILD ENV A=1")[0]
            .Config.ToJsonString();
        var stage = Given.Stages("\nFROM parent\nRUN a", image: parent)[0];
        Assert.Equal(
            [(2, "ONBUILD COPY <<END /f"), (2, "ONBUILD ENV A=1"), (3, "RUN a")],
            stage.Steps.Select(step => (step.Line, step.Text))
        );
        Assert.Null(stage.Config["config"]?["OnBuild"]);
    }

    [Theory]
    [InlineData("ENTRYPOINT [\"e\"]", "Cmd", null)]
    [InlineData("CMD [\"c\"]\nENTRYPOINT [\"e\"]", "Cmd", """["c"]""")]
    [InlineData("ENTRYPOINT []", "Entrypoint", null)]
    [InlineData("WORKDIR a/../b/", "WorkingDir", "\"/base/b\"")]
    [InlineData("ARG P=\"1 2/UDP\"\nEXPOSE $P 8080:80", "ExposedPorts", """{"1/tcp":{},"2/udp":{},"80/tcp":{}}""")]
    [InlineData("HEALTHCHECK none", "Healthcheck", """{"Test":["NONE"]}""")]
    [InlineData(
        "HEALTHCHECK --start-interval=1.5s CMD [\"a\"]",
        "Healthcheck",
        """{"Test":["CMD","a"],"StartInterval":1500000000}"""
    )]
    [InlineData("USER a", "Unknown", "1")]
    public void Instructions_change_the_configuration_of_the_base(string text, string field, string? json)
    {
        const string Image =
            """{"config":{"Cmd":["b"],"Entrypoint":["b"],"WorkingDir":"/base","Unknown":1,"Labels":null}}""";
        Assert.Equal(
            json,
            Given.Stages($"FROM base\n{text}", image: Image)[0].Config["config"]?[field]?.ToJsonString()
        );
    }

    [Fact]
    public void Mounts_have_the_defaults_of_the_reference() =>
        Assert.Equal(
            [
                new RunMount(MountType.Bind, "w/b")
                {
                    From = new Source.Context(),
                    Id = "/w/b",
                    IsReadOnly = true,
                    Mode = 0x1ED,
                },
                new RunMount(MountType.Cache, "c") { Id = "/c", Mode = 0x1ED },
                new RunMount(MountType.Tmpfs, "t")
                {
                    Id = "/t",
                    SizeBytes = 1536,
                    Mode = 0x1ED,
                },
                new RunMount(MountType.Secret, "run/secrets/s")
                {
                    Id = "s",
                    IsReadOnly = true,
                    Mode = 0x100,
                },
            ],
            Given
                .Step<RunStep>(
                    "WORKDIR /w\nARG C=/c\nRUN --mount=target=b --mount=type=cache,dst=$C "
                        + "--mount=type=tmpfs,target=/t,size=1.5k --mount=type=secret,id=s a"
                )
                .Mounts
        );

    [Theory]
    [InlineData("0750", "644", false, "750")]
    [InlineData("+x", "644", false, "755")]
    [InlineData("u=rwX,go=rX", "600", false, "644")]
    [InlineData("u=rwX,go=rX", "600", true, "755")]
    [InlineData("g=u,o-r+t,u+s", "644", false, "5660")]
    public void A_mode_changes_as_with_chmod(string change, string before, bool isDirectory, string after) =>
        Assert.Equal(
            Convert.ToUInt32(after, 8),
            Given.Step<CopyStep>($"COPY --chmod={change} a b").Chmod?.Apply(Convert.ToUInt32(before, 8), isDirectory)
        );
}
