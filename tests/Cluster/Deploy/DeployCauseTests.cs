using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster.Deploy;

/// <summary>A release that does not start shows why.</summary>
[Collection(OnTheSharedCluster.Name)]
public sealed class DeployCauseTests(SharedCluster shared) : IDisposable
{
    const string Server = "CMD [\"httpd\", \"-f\", \"-p\", \"8080\"]\nHEALTHCHECK --interval=1s --timeout=2s ";

    readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("deploy-");

    [Theory]
    [InlineData("shell", Server + "CMD curl -f http://localhost:8080/", "its health check fails: .*curl: not found")]
    [InlineData(
        "exec",
        Server + "CMD [\"curl\", \"http://localhost:8080/\"]",
        "its health check fails: .*curl.*not found"
    )]
    [InlineData("crlf", "COPY --chmod=755 start.sh /\nCMD [\"/start.sh\"]", "hint: .*CRLF line ends")]
    public async Task The_error_has_the_cause(string name, string instructions, string cause)
    {
        var project = $"cause-{name}";
        await File.WriteAllTextAsync($"{_folder}/start.sh", "#!/bin/sh\r\nhttpd -f -p 8080\r\n");
        await File.WriteAllTextAsync(
            $"{_folder}/Dockerfile",
            $"FROM hello:1\nEXPOSE 8080\nSTOPSIGNAL SIGKILL\n{instructions}\n"
        );

        var failed = await Shell.TryAsync([
            "env",
            "-C",
            _folder.FullName,
            .. shared.Cluster.OrchCommand([
                "deploy",
                "-p",
                project,
                "--host",
                $"{project}.example",
                "--issuer",
                "none",
            ]),
        ]);

        await shared.Cluster.OrchAsync("compose", "-p", project, "down", "-v");
        Assert.Equal(1, failed.ExitCode);
        Assert.Matches(cause, failed.Error);
    }

    public void Dispose() => _folder.Delete(recursive: true);
}
