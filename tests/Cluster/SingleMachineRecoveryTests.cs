using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>The manual's recoveries on one machine that runs a Compose project from its directory.</summary>
public sealed class SingleMachineRecoveryTests
{
    const string ComposeFile = """
        services:
          db:
            image: hello:1
            entrypoint: [/bin/sh, -c, 'exec sleep 3600']
            stop_grace_period: 1s
            volumes: [./data:/data, ./app.db:/app.db, ./media:/media]
        """;

    TestCluster _cluster = null!; // until the test has started it

    LanHost Host => _cluster.Hosts[0];

    string Files => _cluster.Lan.Directory;

    string Project => $"{Files}/blog";

    (string, string)[] Backups =>
        [("s3:https://s3.example.com/backups/prod", $"{Files}/share"), ("recovery.key", $"{Files}/key")];

    [Fact]
    public async Task Bind_mounts_come_back_before_their_service_starts_and_survive_a_restore_from_a_file()
    {
        await using var cluster = _cluster = await TestCluster.StartAsync(hosts: 1);
        await BackUpProjectAsync();
        var written = RepositoryTimes();

        // Without the volumes' repository the restore fails at first, which must not let the service start empty.
        await Host.StopAsync();
        (await Host.ResetAsync()).Succeeded();
        Directory.Delete(Project, recursive: true);
        Directory.Move($"{Files}/share/_volumes", $"{Files}/away");
        await RestoreAsync([
            .. new Runbook("backups.md", "Restoring the cluster", [.. Backups, ("10.0.1.1", Host.Address)]).Steps(
                "orchd"
            )[0],
            "--force",
        ]);
        await cluster.HoldsAsync(
            async () =>
                (await cluster.TryOrchAsync("get", "pods", "-A", "-o", "json")).Output.Contains(
                    "awaits-restore",
                    StringComparison.Ordinal
                ),
            "the service to wait"
        );
        Assert.False(Path.Exists($"{Project}/data"));
        Directory.Move($"{Files}/away", $"{Files}/share/_volumes");
        await File.WriteAllTextAsync($"{Directory.CreateDirectory(Project).FullName}/compose.yaml", ComposeFile);
        await ServesAsync("rows table");

        await File.WriteAllTextAsync($"{Project}/data/rows", "damaged ");
        var steps = new Runbook("backups.md", "Bind mounts", ("/srv/blog", Project)).Steps("orch", "orch", "orch");
        Assert.Contains("needs `orch compose stop`", await OrchAsync(steps[1], exitCode: 1));
        foreach (var step in steps)
            await OrchAsync(step);
        await ServesAsync("rows table");
        Assert.Equal(
            "damaged ",
            await File.ReadAllTextAsync(
                $"{Assert.Single(Directory.GetDirectories(Project, "data.before-restore-*"))}/rows"
            )
        );

        Assert.Equal(written, RepositoryTimes());
        await OrchAsync(["cluster", "activate"]);
        await RestoreStateAloneAsync();
    }

    // A directory's time also shows a lock that has come and gone.
    Dictionary<string, DateTime> RepositoryTimes() =>
        Directory
            .GetFileSystemEntries($"{Files}/share", "*", SearchOption.AllDirectories)
            .ToDictionary(path => path, File.GetLastWriteTimeUtc);

    async Task BackUpProjectAsync()
    {
        Directory.CreateDirectory($"{Files}/share");
        await File.WriteAllTextAsync($"{Directory.CreateDirectory($"{Project}/data").FullName}/rows", "rows ");
        await File.WriteAllTextAsync($"{Project}/app.db", "table");
        await File.WriteAllTextAsync($"{Project}/compose.yaml", ComposeFile);
        await OrchAsync(["compose", "up", "-d"]);
        await ServesAsync("rows table");
        await OrchAsync([
            .. new Runbook("backups.md", "Backing up the cluster", Backups).Steps("export", "orch")[1],
            "--max-pause",
            "120",
            "--exclude-path",
            $"{Project}/media",
        ]);

        var risks = await OrchAsync(["status", "--risks", "--all"]);
        Assert.Contains($"bind mount {Project}/data: the last ", risks);
        Assert.Contains($"Not in cluster backups:\n  host path {Project}/media on node s1", risks);
        Runbook recipe = new(
            "design/backups.md",
            "The cluster",
            ("/mnt/backups", $"{Files}/share"),
            ("default", "blog"),
            Backups[1]
        );
        Assert.Contains(
            " bind-",
            (await Shell.RunAsync("env", $"RESTIC_CACHE_DIR={Files}/cache", "sh", "-ec", recipe.Script)).Output
        );
    }

    // The service keeps what it wrote after the backup.
    async Task RestoreStateAloneAsync()
    {
        await File.WriteAllTextAsync($"{Project}/data/rows", "newer ");
        var processes = Host.FirstProcesses();
        Runbook inFile = new("backups.md", "A backup in a file", ("FILE", $"{Files}/state"));
        await OrchAsync(inFile.Inline("orch cluster backup"));
        await ReplaceStoreAsync(inFile.Inline("orchd server restore"));
        await _cluster.HoldsAsync(
            async () => (await _cluster.TryOrchAsync("cluster", "backups", "status", "--wait")).ExitCode == 0,
            "the mounts to be confirmed"
        );
        await ServesAsync("newer table");
        Assert.Equal(processes, Host.FirstProcesses());
    }

    async Task ReplaceStoreAsync(string[] restore)
    {
        await Host.StopAsync();
        Directory.Move($"{Host.DataDirectory}/store", $"{Files}/store-{Guid.NewGuid():N}");
        await RestoreAsync([.. restore, "--name", Host.Name, "--advertise", Host.Address]); // as its configuration file would say
    }

    async Task RestoreAsync(string[] arguments)
    {
        var output = (await Host.OrchdAsync(arguments)).Succeeded().Output;
        Assert.Equal(arguments.Contains("--force"), output.Contains("is a copy", StringComparison.Ordinal));
        _cluster.Start(Host);
    }

    Task ServesAsync(string expected) =>
        _cluster.HoldsAsync(
            async () =>
                Host.Containers().Count > 0
                && (
                    await Shell.TryAsync(
                        OnHost(["compose", "exec", "-T", "db", "/bin/sh", "-c", "cat /data/rows /app.db"])
                    )
                ).Output == expected,
            $"the service to have '{expected}'"
        );

    async Task<string> OrchAsync(string[] arguments, int exitCode = 0)
    {
        await using var program = RunningProgram.Start(OnHost(arguments));
        Assert.True(
            await program.EndedAsync(TimeSpan.FromMinutes(10)) == exitCode,
            $"{program.Output}\n{_cluster.Lan.LogTails()}"
        );
        return program.Output;
    }

    IReadOnlyList<string> OnHost(string[] arguments) =>
        Host.Namespace.Enter([
            "env",
            "-C",
            Project,
            $"ORCH_CONFIG={new Joined(_cluster.Lan).Config}",
            Programs.Orch,
            .. arguments,
        ]);
}
