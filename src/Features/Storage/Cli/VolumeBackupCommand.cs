using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts.Backups;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Values;

namespace Orchestrator.Cli.Commands.Nodes.Volumes;

/// <summary><c>orch volume backup</c>: backs up a claim now, or creates its schedule.</summary>
static class VolumeBackupCommand
{
    public static Command Create(SharedOptions shared)
    {
        var (claim, location, detach) = (VolumeCommand.Claim(), VolumeCommand.Location(), VolumeCommand.Detach());
        var pre = new Option<string>("--pre-hook")
        {
            Description = "a command for /bin/sh in the claim's pod, before the snapshot",
        };
        var post = new Option<string>("--post-hook")
        {
            Description = "the same after the snapshot, also if that failed",
        };
        var container = new Option<string>("--container", "-c")
        {
            Description = "where the hooks run; by default the first container that mounts the claim",
        };
        var pause = new Option<int?>("--max-pause")
        {
            Description =
                $"the longest time for which the pods are frozen, in seconds (default {VolumeBackupSpec.DefaultMaxPauseSeconds})",
        };
        var schedule = new Option<string>("--schedule")
        {
            Description = "create or replace the claim's schedule instead, such as \"0 3 * * *\" (UTC)",
        };
        var (last, daily, weekly, monthly) = (
            Keep("last", "newest snapshots"),
            Keep("daily", "days"),
            Keep("weekly", "weeks"),
            Keep("monthly", "months")
        );
        var command = new Command("backup", "Back up a claim's data with restic, now or on a schedule.")
        {
            claim,
            location,
            pre,
            post,
            container,
            pause,
            schedule,
            last,
            daily,
            weekly,
            monthly,
            detach,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                BackupHooks hooks = new()
                {
                    Container = parsed.GetValue(container),
                    Pre = Shell(parsed.GetValue(pre)),
                    Post = Shell(parsed.GetValue(post)),
                };
                BackupRetention keep = new()
                {
                    Last = parsed.GetValue(last),
                    Daily = parsed.GetValue(daily),
                    Weekly = parsed.GetValue(weekly),
                    Monthly = parsed.GetValue(monthly),
                };
                VolumeBackupSpec spec = new()
                {
                    ClaimName = VolumeCommand.ClaimName(parsed.GetValue(claim)),
                    Location = parsed.GetValue(location),
                    Hooks = hooks is { Container: null, Pre: [], Post: [] } ? null : hooks,
                    MaxPauseSeconds = parsed.GetValue(pause),
                };
                if (parsed.GetValue(schedule) is null && keep.Rules().Any())
                    throw new CliException("the --keep options need --schedule: backups on demand are never removed");
                using var cluster = shared.Connect(parsed);
                await (
                    parsed.GetValue(schedule) is { } times
                        ? ScheduleAsync(cluster, shared.Namespace(parsed), spec, times, keep, token)
                        : BackUpAsync(cluster, shared.Namespace(parsed), spec, parsed.GetValue(detach), token)
                );
                return 0;
            }
        );
        return command;
    }

    static async Task BackUpAsync(
        ClusterConnection cluster,
        string @namespace,
        VolumeBackupSpec spec,
        bool detach,
        CancellationToken token
    )
    {
        VolumeBackup backup = new() { Metadata = OperationClient.Named(@namespace, spec.ClaimName), Spec = spec };
        if (await OperationClient.RunAsync(cluster, backup, detach, token) is not { } status)
            return;
        var pause =
            status.PauseMilliseconds is > 0 and var frozen
                ? $"; the pods were paused for {OperationClient.Seconds(frozen)}"
            : status.Method == BackupMethods.Live ? "; it is a live backup, so its files are not of one instant"
            : "";
        Console.WriteLine($"snapshot {status.Snapshot} saved: {ByteSize.Text(status.TotalBytes ?? 0)}{pause}");
        if (status.Warning is { } warning)
            await Console.Error.WriteLineAsync($"Warning: {warning}");
    }

    static async Task ScheduleAsync(
        ClusterConnection cluster,
        string @namespace,
        VolumeBackupSpec spec,
        string times,
        BackupRetention keep,
        CancellationToken token
    )
    {
        VolumeBackupSchedule schedule = new()
        {
            Metadata = new() { Namespace = @namespace, Name = spec.ClaimName },
            Spec = new()
            {
                Schedule = times,
                ClaimName = spec.ClaimName,
                Location = spec.Location,
                Hooks = spec.Hooks,
                MaxPauseSeconds = spec.MaxPauseSeconds,
                Keep = keep.Rules().Any() ? keep : null,
            },
        };
        // A mistake in the claim or the location would otherwise show only at the first scheduled time.
        await cluster.ReadAsync(new(Model.Storage.PersistentVolumeClaim.KindName, @namespace, spec.ClaimName), token);
        try
        {
            await BackupsCommand.ListAsync(cluster, @namespace, spec.Location, spec.ClaimName, null, token);
        }
        catch (RpcException missing)
            when (missing.Status.Detail.Contains(ResticRepository.NoSuchBucket, StringComparison.Ordinal))
        {
            await Console.Error.WriteLineAsync(
                $"Warning: {missing.Status.Detail}; the first backup tries to create it"
            );
        }

        await cluster.PutAsync([schedule], mustBeNew: false, token);
        Console.WriteLine($"volumebackupschedule/{schedule.Name} configured");
    }

    static Option<int?> Keep(string rule, string unit) =>
        new($"--keep-{rule}")
        {
            Description =
                rule == "last"
                    ? $"with --schedule: keep this many {unit}"
                    : $"with --schedule: keep one snapshot for each of this many {unit}",
        };

    static string[] Shell(string? command) => command is null ? [] : ["/bin/sh", "-c", command];
}
