using System.CommandLine;
using Orchestrator.Cli.Commands.Setup;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Provisioning;

namespace Orchestrator.Cli.Commands.Administration.Hosts;

/// <summary><c>orch cluster up</c>, <c>upgrade</c> and <c>reboot</c>: the machines of a cluster file, over SSH.</summary>
sealed class HostCommands
{
    static readonly string[] ContextOptions = ["--server", "--context", "--kubeconfig", "--namespace"];

    readonly Option<string> _file = new("--filename", "-f")
    {
        Description = "the cluster file",
        DefaultValueFactory = _ => "cluster.yaml",
    };
    readonly Option<string> _sshConfig = new("--ssh-config")
    {
        Description = "a file to use in place of ~/.ssh/config",
    };
    readonly Option<string> _packages = new("--packages")
    {
        Description = "a directory with the Debian packages and their SHA256SUMS",
    };
    readonly Option<string[]> _only = new("--host") { Description = "only the host of this name; repeatable" };
    readonly Option<string> _timeout = new("--timeout")
    {
        Description = "how long to wait for each health gate, drain or boot",
        DefaultValueFactory = _ => "10m",
    };
    readonly Option<string> _settle = new("--settle")
    {
        Description = "how long a restarted host must stay healthy before the next one",
        DefaultValueFactory = _ => "10s",
    };
    readonly Option<bool> _degraded = new("--allow-degraded")
    {
        Description = "accept workloads that lack ready pods already",
    };
    readonly Option<bool> _dryRun = DryRun.Option("only show the plan");
    readonly Option<bool> _yes = new("--yes", "-y")
    {
        Description = "do not ask (also ORCH_YES=1); required without a terminal",
    };

    public Command Up() =>
        Define(
            new("up", "Create, extend or adopt a cluster over SSH, and write its context and kubeconfig.")
            {
                _packages,
            },
            async (parsed, run, inventory, packages) =>
            {
                if (ConfigFile.IsKubeconfig)
                    throw new CliException(
                        $"ORCH_CONFIG names a kubeconfig, {ConfigFile.Path}, which can't take the context"
                    );
                await new ClusterUp(run, packages).RunAsync(inventory, parsed.GetValue(_dryRun));
                if (parsed.GetValue(_dryRun))
                    return;
                run.Print($"The cluster is up. Context \"{inventory.Name}\" in {ConfigFile.Path} is now current.");
                await MergeKubeconfigAsync(run);
                await TestAsync(run);
            }
        );

    public Command Upgrade()
    {
        Option<bool> rollback = new("--rollback")
        {
            Description = "go back to these earlier packages, while a server still has them",
        };
        Option<string> backups = new("--backup-dir")
        {
            Description = "where the backup and its key go; backups beside orch's config file by default",
        };
        Option<bool> skipBackup = new("--skip-backup")
        {
            Description = "take no backup, as for a cluster that is down",
        };
        _packages.Required = true;
        Command command = new(
            "upgrade",
            "Back up the cluster, then upgrade one machine at a time over SSH. Pods keep running."
        )
        {
            _packages,
            _only,
            rollback,
            backups,
            skipBackup,
            _degraded,
        };
        return Define(command, (parsed, run, inventory, packages) =>
        {
            // Not the current directory: that of a cluster file is often a git repository.
            var directory = parsed.GetValue(backups) ?? Path.Combine(ConfigFile.Path, "..", "backups");
            var backup = Path.GetFullPath(
                Path.Combine(directory, $"{inventory.Name}-{run.Clock.GetUtcNow():yyyyMMdd'T'HHmmss'Z'}.backup")
            );
            var again =
                $"orch cluster upgrade -f {Ssh.Quote(parsed.GetRequiredValue(_file))}"
                + (parsed.GetValue(_sshConfig) is { } config ? $" --ssh-config {Ssh.Quote(config)}" : "");
            ClusterUpgrade upgrade = new(run, packages!, again) // required
            {
                Rollback = parsed.GetValue(rollback),
                BackupPath = parsed.GetValue(skipBackup) ? null : backup,
            };
            return upgrade.RunAsync(inventory, parsed.GetValue(_only) ?? []);
        });
    }

    public Command Reboot()
    {
        Option<bool> data = new("--delete-emptydir-data")
        {
            Description = "also evict pods with emptyDir volumes, whose data is lost",
        };
        Option<bool> noDrain = new("--no-drain")
        {
            Description = "evict nothing: pods stop and start with their machine, within disruption budgets",
        };
        return Define(
            new("reboot", "Drain and reboot one machine at a time over SSH, as after a kernel update.")
            {
                _only,
                data,
                noDrain,
                _degraded,
            },
            (parsed, run, inventory, _) =>
                new ClusterReboot(run, new(!parsed.GetValue(noDrain), parsed.GetValue(data))).RunAsync(
                    inventory,
                    parsed.GetValue(_only) ?? []
                )
        );
    }

    Command Define(Command command, Func<ParseResult, ClusterRun, Inventory, PackageSet?, Task> act)
    {
        command.Options.Insert(0, _file);
        foreach (var option in (Option[])[_sshConfig, _timeout, _settle, _dryRun, _yes])
            command.Options.Add(option);
        command.SetAction(
            async (parsed, token) =>
            {
                if (ContextOptions.FirstOrDefault(name => parsed.GetValue<string>(name) is not null) is { } unused)
                    throw new CliException(
                        $"this command takes no {unused}; the cluster file says which cluster is meant"
                    );
                var file = Read(parsed.GetRequiredValue(_file));
                var directory = parsed.GetValue(_packages) is { } path ? new PackageDirectory(path) : null;
                var timeout = Spans.Read(parsed.GetRequiredValue(_timeout));
                if (timeout is not { Ticks: > 0, TotalDays: <= 7 })
                    throw new CliException("--timeout must be more than 0 and at most 7d");
                Ssh ssh = new(parsed.GetValue(_sshConfig), token);
                using ClusterAdmin admin = new(ssh, file.Name, token);
                ClusterRun run = new(
                    file,
                    new SshHosts(ssh, directory, timeout),
                    admin,
                    Console.Out,
                    TimeProvider.System
                )
                {
                    Confirm = () => Confirm(parsed),
                    Timeout = timeout,
                    Settle = Spans.Read(parsed.GetRequiredValue(_settle)),
                    AllowDegraded = parsed.GetValue(_degraded),
                    Token = token,
                };
                var inventory = await run.InspectAsync();
                await act(
                    parsed,
                    run,
                    inventory,
                    directory is null ? null : await directory.DescribeAsync(ssh, inventory)
                );
                return 0;
            }
        );
        return command;
    }

    // The machines are set up either way, so the exit code stays 0.
    static async Task TestAsync(ClusterRun run)
    {
        run.Print("Testing the machines, as `orch cluster check` does:");
        try
        {
            foreach (var line in (await run.Admin.CheckAsync()).Split('\n'))
                run.Print(line);
        }
        catch (Exception failure) when (ClusterRun.IsFailure(failure))
        {
            run.Print($"Warning: the tests did not run: {failure.Reason()}");
        }
    }

    static async Task MergeKubeconfigAsync(ClusterRun run)
    {
        KubeconfigEntry entry;
        try
        {
            entry = await KubeconfigCommand.EntryAsync(run.File.Name, renew: true, run.Token);
        }
        catch (Exception failure) when (ClusterRun.IsFailure(failure))
        {
            run.Print(
                $"Warning: the kubeconfig expires within 90 days, since it can't renew itself: {failure.Reason().Split(';')[0]}"
            );
            entry = await KubeconfigCommand.EntryAsync(run.File.Name, renew: false, run.Token);
        }

        var paths = KubeconfigFiles.Paths();
        run.Print($"Context \"{KubeconfigFiles.Merge(paths, entry)}\" in {paths[0]} is now current.");
    }

    static ClusterFile Read(string path)
    {
        if (path != "-" && !File.Exists(path))
            throw new CliException(
                $"{path} does not exist; name the cluster file with -f (docs/cluster-file.md has an example)"
            );
        var (file, problems) = ClusterFileReader.Read(
            path,
            path == "-" ? Console.In.ReadToEnd() : File.ReadAllText(path)
        );
        ClusterRun.Reject([.. problems.Select(each => each.ToString())]);
        return file!; // there is no problem
    }

    bool Confirm(ParseResult parsed)
    {
        if (parsed.GetValue(_dryRun))
            return false;
        if (parsed.GetValue(_yes) || Environment.GetEnvironmentVariable("ORCH_YES") == "1")
            return true;
        if (!Confirmation.IsNeeded(yes: false))
            throw new CliException("there is no terminal to ask; add --yes to carry out this plan");
        DataPrompt.Ask(yes: false);
        return true;
    }
}
