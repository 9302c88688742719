using Orchestrator.Compose.Deploy;
using Orchestrator.Model.Services;

namespace Orchestrator.Compose.Tests;

/// <summary>Folders without a Compose file.</summary>
public sealed class DockerfileProjectTests
{
    const string Procfile =
        "# processes\r\nweb: gunicorn -b :$PORT app\r\nworker: rq worker && true\rrelease: ./migrate\r\n";

    [Theory]
    [InlineData("", "5000")]
    [InlineData("EXPOSE 8000", "8000")]
    public void A_Procfile_gives_the_site_a_worker_and_a_migration_from_one_build(string dockerfile, string port)
    {
        var application = Of(dockerfile, Procfile, TestApplication.Site);

        Assert.Equal("Deployment/web Deployment/worker Job/release", WorkloadsOf(application));
        Assert.Equal(
            ["/bin/sh", "-c", "gunicorn -b :$PORT app"],
            Deployed.Spec(application.Result, "web").Containers[0].Args
        );
        Assert.Equal((port, "b"), (application.Variable("web", "PORT"), application.Variable("worker", "A")));
        Assert.Equal("orch.internal/shop/web", Deployed.Spec(application.Result, "release").Containers[0].Image);
        Assert.Single(application.Result.Converted.Services, each => each.Build is not null);
        Assert.Equal(2, Release.Stages(application.Result.Project, application.Result.Converted).Count);
    }

    [Theory]
    [InlineData(null, "Deployment/web")]
    [InlineData("worker: work", "Deployment/worker")]
    [InlineData("release: migrate", "Deployment/web Job/release")]
    public void A_worker_needs_no_site(string? procfile, string workloads)
    {
        var application = Of("", procfile, new() { HasNoSite = true });

        Assert.Equal(workloads, WorkloadsOf(application));
        Assert.DoesNotContain(application.Result.Converted.Objects, each => each.Resource is Ingress);
        Assert.Contains("--host none", Of("", procfile, new()).Result.Errors[0]);
    }

    [Theory]
    [InlineData("web: a\n\ngunicorn app", "3: expected a process")]
    [InlineData("web: a\nweb: b", "2: the process web is defined twice")]
    [InlineData("web:", "1: expected a process")]
    public void A_wrong_line_is_an_error_with_its_number(string procfile, string error) =>
        Assert.StartsWith(error, Assert.Throws<FormatException>(() => Of("", procfile, new())).Message);

    [Theory]
    [InlineData("apps/web/Dockerfile", true)]
    [InlineData("prod.Dockerfile", true)]
    [InlineData("Containerfile.prod", true)]
    [InlineData("compose.dockerfile.yaml", false)]
    [InlineData("Dockerfile/compose", false)]
    public void A_Dockerfile_is_known_by_its_name(string path, bool isDockerfile) =>
        Assert.Equal(isDockerfile, DockerfileProject.IsDockerfile(path));

    static TestApplication Of(string dockerfile, string? procfile, DeploySettings settings) =>
        TestApplication.Of(
            $"{DockerfileProject.Compose("apps/Dockerfile", dockerfile, procfile, settings)}\n-- apps/Dockerfile --\nFROM base\n{dockerfile}\n-- .env --\nA=b",
            settings: settings
        );

    static string WorkloadsOf(TestApplication application)
    {
        Assert.Empty(application.Result.Errors);
        return string.Join(
            ' ',
            application
                .Result.Converted.Services.SelectMany(each => each.Workloads)
                .Select(key => $"{key.Kind}/{key.Name}")
                .Order(StringComparer.Ordinal)
        );
    }
}
