using System.CommandLine;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Backups;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Values;

namespace Orchestrator.Cli.Commands.Administration;

/// <summary><c>orch cluster backups</c>: scheduled backups of the state, the images and all built-in volumes.</summary>
static class ClusterBackupCommands
{
    static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    static readonly Dictionary<string, int> DefaultKeep = new()
    {
        ["last"] = 3,
        ["daily"] = 7,
        ["weekly"] = 4,
    };

    public static Command Create(SharedOptions shared) =>
        new("backups", "Back up the whole cluster on a schedule: its state, images and volumes.")
        {
            Schedule(shared),
            Now(shared),
            Status(shared),
            List(shared),
            Suspend(shared),
            RestoreMount(shared),
        };

    public static Command Activate(SharedOptions shared)
    {
        Option<bool> force = new("--force") { Description = "also while a server of the original responds" };
        var yes = DataPrompt.Option();
        return Connected(
            new(
                "activate",
                "Make a restored copy the real cluster: lift its isolation, and start its backups, alerts, certificates, addresses and CronJobs."
            )
            {
                force,
                yes,
            },
            shared,
            async (cluster, parsed, token) =>
            {
                if (await BackupHealth.ReadAsync(cluster, token) is { IsCopy: true })
                    DataPrompt.Confirm(
                        [
                            "this cluster will use the original's backup locations, receivers and addresses, and its pods the original's storage and services; make sure that the original is off",
                        ],
                        parsed.GetValue(yes)
                    );
                var status = await cluster.AskBackupsAsync(client =>
                    client.ActivateAsync(new() { Force = parsed.GetValue(force) }, cancellationToken: token)
                );
                Console.WriteLine("This cluster is the real one.");
                Show(status);
                return 0;
            }
        );
    }

    static Command RestoreMount(SharedOptions shared)
    {
        Argument<string> path = new("path") { Description = "its absolute path on the node, as `status` lists it" };
        Option<string> node = new("--node") { Description = "its node, if several have that path" };
        Option<string> snapshot = new("--snapshot")
        {
            Description = "an id from `orch volume backups`; by default the last",
        };
        Option<bool> overwrite = new("--overwrite")
        {
            Description = "replace a path that exists; it is kept as PATH.before-restore-TIME",
        };
        Option<bool> skip = new("--skip") { Description = "restore nothing, and accept whatever the node has" };
        return Connected(
            new("restore-mount", "Restore a Compose project's bind mount on its node.")
            {
                path,
                node,
                snapshot,
                overwrite,
                skip,
            },
            shared,
            async (cluster, parsed, token) =>
            {
                RestoreMountRequest request = new()
                {
                    Path = parsed.GetRequiredValue(path).TrimEnd('/'),
                    Node = parsed.GetValue(node) ?? "",
                    Snapshot = parsed.GetValue(snapshot) ?? "",
                    Overwrite = parsed.GetValue(overwrite),
                    Skip = parsed.GetValue(skip),
                };
                if (request.Skip && (request.Overwrite || request.Snapshot.Length > 0))
                    throw new CliException("--skip takes neither --overwrite nor --snapshot");
                var status = await cluster.AskBackupsAsync(client =>
                    client.RestoreMountAsync(request, cancellationToken: token)
                );
                return Show(await FollowAsync(cluster, status, token));
            }
        );
    }

    static Command Schedule(SharedOptions shared)
    {
        Argument<string> target = new("target")
        {
            Description =
                $"{BackupTarget.Syntax}; all machines must share a directory, and S3 takes AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY from the environment",
        };
        Option<string> keyFile = new("--key-file")
        {
            Description = "the recovery key, created if missing",
            Required = true,
        };
        Option<string> schedule = new("--schedule")
        {
            Description = "as a CronJob's, in UTC",
            DefaultValueFactory = _ => "0 3 * * *",
        };
        Option<int> verify = new("--verify-days")
        {
            Description = "days between trial restores; 0 verifies every backup",
            DefaultValueFactory = _ => 7,
        };
        Option<int> pause = new("--max-pause")
        {
            Description = "the longest time for which a volume's pods are frozen, in seconds",
            DefaultValueFactory = _ => VolumeBackupSpec.DefaultMaxPauseSeconds,
        };
        Option<string[]> exclude = new("--exclude-path")
        {
            Description = "leave out Compose's bind mounts at or below this absolute path; repeatable",
        };
        var detach = Detach();
        var keep = ((string[])["last", "hourly", "daily", "weekly", "monthly", "yearly"]).ToDictionary(
            rule => rule,
            rule => new Option<int?>($"--keep-{rule}")
            {
                Description =
                    $"how many {(rule == "last" ? "of the newest" : rule)} backups to keep"
                    + (DefaultKeep.TryGetValue(rule, out var count) ? $"; {count} without any --keep option" : ""),
            }
        );
        Command command = new("schedule", "Create or replace the schedule, and take and verify a backup now.")
        {
            target,
            keyFile,
            schedule,
            verify,
            pause,
            exclude,
            detach,
        };
        foreach (var option in keep.Values)
            command.Options.Add(option);
        return Connected(command, shared, async (cluster, parsed, token) =>
        {
            KeyFile keys = new(
                parsed.GetValue(keyFile) is [_, ..] path ? path : throw new CliException("--key-file needs a file name")
            );
            var given = keep.Where(rule => parsed.GetValue(rule.Value) is not null)
                .ToDictionary(rule => rule.Key, rule => parsed.GetValue(rule.Value) ?? 0);
            ScheduleBackupsRequest request = new()
            {
                Target = BackupTarget.FromEnvironment(parsed.GetRequiredValue(target), keys.GetOrCreate()),
                Schedule = parsed.GetValue(schedule),
                Keep = { given.Count > 0 ? given : DefaultKeep },
                VerifyDays = parsed.GetValue(verify),
                MaxPauseSeconds = parsed.GetValue(pause),
                ExcludedPaths = { (parsed.GetValue(exclude) ?? []).Select(each => each.TrimEnd('/')) },
            };
            var status = await cluster.AskBackupsAsync(client =>
                client.ScheduleAsync(request, cancellationToken: token)
            );
            if (status.ExcludedPaths.Count < request.ExcludedPaths.Count)
                await Console.Error.WriteLineAsync(
                    "warning: the server is too old to store --exclude-path; schedule again after its upgrade"
                );
            await Console.Error.WriteLineAsync(
                $"Keep the recovery key {keys.Path} outside the cluster. Nothing can be restored without it, and with the backups it gives full access. To restore:\n"
                    + $"  orchd server restore {status.Target} --key-file {Path.GetFileName(keys.Path)}"
            );
            return parsed.GetValue(detach) ? 0 : Show(await FollowAsync(cluster, status, token));
        });
    }

    static Command Now(SharedOptions shared)
    {
        Option<bool> verify = new("--verify") { Description = "also verify it by a trial restore" };
        var detach = Detach();
        return Connected(new("now", "Take a backup now.") { verify, detach }, shared, async (cluster, parsed, token) =>
        {
            var status = await cluster.AskBackupsAsync(client =>
                client.StartAsync(new() { Verify = parsed.GetValue(verify) }, cancellationToken: token)
            );
            return parsed.GetValue(detach) ? 0 : Show(await FollowAsync(cluster, status, token));
        });
    }

    static Command Status(SharedOptions shared)
    {
        Option<bool> wait = new("--wait") { Description = "follow a running backup or restore to its end" };
        return Connected(
            new("status", "Show the schedule and its results. Exits with 1 if there is a problem.") { wait },
            shared,
            async (cluster, parsed, token) =>
            {
                var status = await cluster.AskBackupsAsync(client =>
                    client.GetStatusAsync(new(), cancellationToken: token)
                );
                return Show(parsed.GetValue(wait) ? await FollowAsync(cluster, status, token) : status);
            }
        );
    }

    static Command List(SharedOptions shared) =>
        Connected(new("ls", "List the backups at the target, oldest first."), shared, async (cluster, _, token) =>
        {
            var list = await cluster.AskBackupsAsync(client => client.ListAsync(new(), cancellationToken: token));
            var rows = list.Snapshots.Select(each =>
                (string[])
                    [
                        each.Id[..ResticRepository.ShortIdLength],
                        Times.Text(each.UnixSeconds * 1000),
                        ByteSize.Text(each.Bytes),
                        each.Schedule,
                    ]
            );
            Console.Write(TextTable.Text(["SNAPSHOT", "TIME", "STATE AND IMAGES", "SERIES"], [.. rows]));
            return 0;
        });

    static Command Suspend(SharedOptions shared) =>
        Connected(
            new("suspend", "Stop taking backups until the next `schedule`. None is deleted."),
            shared,
            async (cluster, _, token) =>
            {
                Show(await cluster.AskBackupsAsync(client => client.SuspendAsync(new(), cancellationToken: token)));
                return 0;
            }
        );

    static Option<bool> Detach() => new("--detach") { Description = "do not wait for the backup" };

    static Command Connected(
        Command command,
        SharedOptions shared,
        Func<ClusterConnection, ParseResult, CancellationToken, Task<int>> run
    )
    {
        command.SetAction(
            async (parsed, token) =>
            {
                using var cluster = shared.Connect(parsed);
                return await run(cluster, parsed, token);
            }
        );
        return command;
    }

    static async Task<ClusterBackupStatus> FollowAsync(
        ClusterConnection cluster,
        ClusterBackupStatus status,
        CancellationToken token
    )
    {
        for (var shown = ""; status.Activity.Length > 0; )
        {
            if (status.Activity != shown)
                await Console.Error.WriteLineAsync(TerminalText.Line(shown = status.Activity));
            await Task.Delay(PollInterval, token);
            var next = await cluster.AskBackupsAsync(client => client.GetStatusAsync(new(), cancellationToken: token));
            status = next.Revision >= status.Revision ? next : status; // another server may be behind
        }

        return status;
    }

    static int Show(ClusterBackupStatus status)
    {
        if (status.IsCopy)
            Console.WriteLine(CopyNotice.Text);
        if (status.Target.Length > 0)
            Console.WriteLine($"Target:   {status.Target}\nSchedule: {status.Schedule}");
        string[] lines =
        [
            $"Backups:  {BackupHealth.Summary(status)}",
            .. status.BindMounts.Select(each => $"Saved:    {each}"),
            .. status.ExcludedPaths.Select(each => $"Excluded: {each}"),
            .. status.Excluded.Select(each => $"Not backed up: {each}"),
            .. status.Problems.Select(each => $"Problem:  {each}"),
        ];
        foreach (var line in lines)
            Console.WriteLine(TerminalText.Line(line));
        return status.Problems.Count == 0 ? 0 : 1;
    }
}
