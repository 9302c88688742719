using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Compose.Deploy;
using Orchestrator.Compose.Loading;
using Orchestrator.Model.Configuration;

namespace Orchestrator.Compose.Tests;

/// <summary>An application's variables live in its releases.</summary>
public sealed class ReleaseVariableTests
{
    const string File = """
        services:
          web:
            image: web
            expose: [80]
            env_file: web.env
            environment:
              URL: postgres://shop:${PASSWORD}@db
              KEY: ${KEY:-dev}
              spring.password: ${PASSWORD}
              INHERITED:
            secrets: [pem]
            configs: [ini]
            volumes: ["./nginx.conf:/etc/nginx.conf:ro"]
          redis:
            image: redis
            command: redis-server --requirepass ${PASSWORD}
            healthcheck: {test: [CMD, redis-cli, -a, "${PASSWORD}", ping]}
        secrets: {pem: {file: key.pem}}
        configs: {ini: {content: "password=${PASSWORD}"}}
        -- nginx.conf --
        listen 80;

        """;

    const string Production = """
        -- .env --
        PASSWORD=prod-password
        KEY=prod-key
        INHERITED=prod-inherited
        -- web.env --
        TOKEN=prod-token
        -- key.pem --
        prod-pem
        """;

    static readonly string Development = Production.Replace("prod-", "dev-", StringComparison.Ordinal);

    readonly TestApplication _first = TestApplication.Of(File + Production);

    [Fact]
    public void Values_are_only_in_Secrets()
    {
        Assert.Equal(
            ["postgres://shop:prod-password@db", "prod-key", "prod-password", "prod-inherited", "prod-token"],
            ((string[])["URL", "KEY", "spring.password", "INHERITED", "TOKEN"]).Select(name =>
                _first.Variable("web", name)
            )
        );
        Assert.All(_first.Result.Converted.Objects.Where(each => each.Resource is not Secret), each =>
            Assert.DoesNotContain("prod-", each.Written.ToJsonString())
        );
        var redis = Deployed.Spec(_first.Result, "redis").Containers[0];
        Assert.Equal(["redis-server", "--requirepass", "$(COMPOSE_ARGUMENT_1)"], redis.Args);
        Assert.Equal(
            ["prod-password", "redis-cli", "-a", "prod-password", "ping"],
            _first
                .Result.Converted.Objects.Select(each => each.Resource)
                .OfType<Secret>()
                .Single(each => each.Name == "redis.env")
                .Content()
                .Select(each => Encoding.UTF8.GetString(each.Value))
        );
    }

    [Fact]
    public void A_fresh_clone_and_the_stored_source_give_the_same_objects()
    {
        foreach (
            var next in (TestApplication[])[TestApplication.Of(File, _first), _first.With(_first.Release.Variables)]
        )
        {
            Assert.Equal(("", 0), (next.RisksAfter(_first), next.Result.Warnings.Count));
            Assert.False(Release.IsChangedBy(next.Result.Converted.Objects, Deployed.After(_first.Result).Live));
            Assert.Equal(SecretsOf(_first), SecretsOf(next));
        }
    }

    [Fact]
    public void Local_files_replace_stored_values_only_on_request()
    {
        var unasked = TestApplication.Of(File + Development, _first, shell: ("KEY", "dev-key"));
        var asked = TestApplication.Of(File + Development, _first, replaces: true);

        Assert.Equal(SecretsOf(_first), SecretsOf(unasked));
        Assert.Equal(
            [".env", "key.pem", "web.env"],
            unasked.Result.Project.Diagnostics.Warnings.Select(each => each.Place.File)
        );
        Assert.All(unasked.Result.Warnings, warning => Assert.DoesNotMatch("dev-|prod-", warning));
        Assert.All(unasked.Release.Source!.Folder.Contents.Values, each =>
            Assert.DoesNotContain("dev-", Encoding.UTF8.GetString(each))
        );
        Assert.Equal(
            ("dev-key", "dev-token", ""),
            (asked.Variable("web", "KEY"), asked.Variable("web", "TOKEN"), asked.RisksAfter(_first))
        );
    }

    [Fact]
    public void The_shell_changes_only_what_came_from_it()
    {
        const string Tagged =
            "services: {web: {image: 'web:${TAG}', expose: [80], environment: ['KEY=${KEY}']}}\n-- .env --\nKEY=a";
        var first = TestApplication.Of(Tagged, shell: [("TAG", "1"), ("UNUSED", "x")]);
        var second = TestApplication.Of(Tagged, first, shell: ("TAG", "2"));

        Assert.Equal(["TAG", "KEY"], first.Release.Variables.All.Select(each => each.Name));
        Assert.Equal("web:2", Deployed.Spec(TestApplication.Of(Tagged, second).Result, "web").Containers[0].Image);
        Assert.Contains(
            "KEY of this shell differs",
            Assert.Single(TestApplication.Of(Tagged, second, shell: ("KEY", "b")).Result.Errors)
        );
    }

    [Fact]
    public void A_variable_without_a_value_or_a_default_is_an_error_in_a_service_that_runs()
    {
        var result = TestApplication
            .Of(
                "services:\n  web: {image: web, expose: [80], environment: ['A=${A}', 'B=${B:-}']}\n  tool: {image: '${C}x', profiles: [dev]}"
            )
            .Result;

        Assert.Contains(
            "compose.yaml:2:49: services.web.environment[0]: the variable A is not set",
            Assert.Single(result.Errors)
        );
        Assert.Contains(
            "PASSWORD is not set",
            _first.With(_first.Release.Variables.Unset("PASSWORD")).Result.Errors[0]
        );
    }

    [Fact]
    public void A_variable_is_set_wherever_it_is_and_a_new_one_reaches_the_only_env_file()
    {
        var next = _first.With(
            _first.Release.Variables.Set("PASSWORD", "$(new) $$").Set("TOKEN", "t").Set("ADDED", "a")
        );

        Assert.Equal(
            ("postgres://shop:$(new) $$@db", "t", "a"),
            (next.Variable("web", "URL"), next.Variable("web", "TOKEN"), next.Variable("web", "ADDED"))
        );
        Assert.Equal(
            [('+', "ADDED"), ('~', "PASSWORD"), ('~', "TOKEN")],
            _first.Release.Variables.ChangesTo(next.Release.Variables)
        );
    }

    [Fact]
    public void A_preview_reads_only_its_own_files()
    {
        var own = Development.Replace(" --\n", ".preview --\n", StringComparison.Ordinal);
        var preview = TestApplication.Of($"{File}{Production}\n{own}", preview: "pr", shell: ("KEY", "prod-key"));
        var without = TestApplication.Of(File + Production, preview: "pr");

        Assert.Equal(SecretsOf(TestApplication.Of(File + Development)), SecretsOf(preview));
        foreach (var file in (string[])[".env.preview", "web.env.preview", "key.pem.preview"])
            Assert.Contains(without.Result.Errors, each => each.Contains(file, StringComparison.Ordinal));
        Assert.Contains(
            "production's values",
            Assert.Single(
                TestApplication
                    .Of(
                        "services: {web: {image: web, expose: [80], volumes: ['./.env:/app/.env:ro']}}\n-- .env --\nA=b",
                        preview: "pr"
                    )
                    .Result.Errors
            )
        );
    }

    [Fact]
    public void What_a_running_template_shows_moves_to_the_Secret_only_with_a_new_image()
    {
        using TestProject files = new(File + Production);
        var earlier = ReleaseConverter.Convert(
            files.Load(),
            new("shop")
            {
                Cluster = Deployed.Remote,
                ImageSettings = new Dictionary<string, Conversion.ImageSettings>(),
            },
            new(TestApplication.Site, "shop")
        );
        var running = _first with { Result = _first.Result with { Converted = earlier } };

        var adopted = TestApplication.Of(File, running);
        var updated = TestApplication.Of(
            File.Replace("image: redis", "image: redis:8", StringComparison.Ordinal),
            running
        );

        Assert.Contains("prod-password", Deployed.Spec(running.Result, "redis").Containers[0].Args);
        Assert.False(Release.IsChangedBy(adopted.Result.Converted.Objects, Deployed.After(running.Result).Live));
        Assert.DoesNotContain("prod-password", Deployed.Spec(updated.Result, "redis").Containers[0].Args);
    }

    [Fact]
    public void A_rollback_brings_back_a_Secret_whose_name_has_other_content_now()
    {
        var other = TestApplication.Of(File + Development);

        var objects = ReleaseConverter.Again(_first.Release, "shop", Deployed.After(other.Result).Live, new());

        var secret = objects
            .Select(each => each.Resource)
            .OfType<Secret>()
            .Single(each => each.Data.ContainsKey("TOKEN"));
        Assert.Equal(
            ("web.env.v2", "prod-token"),
            (secret.Name, Encoding.UTF8.GetString(Convert.FromBase64String(secret.Data["TOKEN"])))
        );
        Assert.Contains(secret.Key, Release.Needs(objects));
    }

    [Fact]
    public void A_stored_source_reads_no_file_of_this_machine()
    {
        using TestProject files = new(File + Production);
        ReleaseSource planted = new(files.Directory, new()) { Files = ["compose.yaml"] };

        Assert.Contains(
            "there is no such file",
            $"{planted.Load("shop", new(new ApplicationVariables())).Diagnostics.Errors[0]}"
        );
    }

    static string SecretsOf(TestApplication application)
    {
        Assert.Empty(application.Result.Errors);
        return new JsonArray([
            .. application.Release.OfKind(Secret.KindName).Select(each => each.DeepClone()),
        ]).ToJsonString();
    }
}
