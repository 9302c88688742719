using Orchestrator.Contracts;
using Orchestrator.Contracts.Backups;
using Orchestrator.Contracts.Security;
using Orchestrator.Manifests.Validation;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Reconcile.Volumes.Backups;

namespace Orchestrator.Volumes.Backups;

/// <summary>A cluster's schedule follows the rules of a VolumeBackupSchedule and a BackupLocation.</summary>
static class ScheduleRules
{
    const int MaxVerifyDays = 365,
        MaxExcludedPaths = 100;

    public static IEnumerable<string> Problems(ScheduleBackupsRequest request, DateTimeOffset now)
    {
        var target = request.Target ?? new();
        VolumeBackupSchedule schedule = new()
        {
            Metadata = new() { Name = "cluster" },
            Spec = new()
            {
                ClaimName = "all",
                Schedule = request.Schedule,
                MaxPauseSeconds = request.MaxPauseSeconds,
            },
        };
        List<string> problems = [.. Check(schedule)];
        if (problems.Count == 0 && BackupScheduleReconciler.NextAfter(request.Schedule, now) is null)
            problems.Add("schedule: its time never comes");
        problems.AddRange(
            LocationOf(target.Root) is { } location ? Check(location) : [$"target: must be {BackupTarget.Syntax}"]
        );
        if (BackupTarget.IsS3(target.Root) && (target.AccessKey is "" || target.SecretKey is ""))
            problems.Add("target: S3 needs an access key and a secret key");
        if (
            !Convert.TryFromBase64String(target.Password, new byte[EncryptionKey.KeyBytes], out var length)
            || length != EncryptionKey.KeyBytes
        )
            problems.Add($"the recovery key must be {EncryptionKey.KeyBytes} bytes in base64");
        if (
            request.Keep.Count == 0
            || !request.Keep.All(rule =>
                rule is { Key: "last" or "hourly" or "daily" or "weekly" or "monthly" or "yearly", Value: > 0 }
            )
        )
            problems.Add("keep: needs counts of at least 1 for last, hourly, daily, weekly, monthly or yearly");
        if (request.VerifyDays is < 0 or > MaxVerifyDays)
            problems.Add($"verify-days: must be from 0 to {MaxVerifyDays}");
        if (request.ExcludedPaths.Count > MaxExcludedPaths || !request.ExcludedPaths.All(BindMount.IsCanonical))
            problems.Add($"exclude-path: takes up to {MaxExcludedPaths} absolute paths without . or ..");
        return problems;
    }

    static IEnumerable<string> Check(Resource resource) =>
        new ObjectRules(Namespaced: false)
            .CheckCreate(resource)
            .Select(each => $"{each.Path.Replace("spec.", "")}: {each.Message}");

    static BackupLocation? LocationOf(string root)
    {
        BackupLocationSpec? spec =
            !BackupTarget.IsS3(root) ? new() { Directory = root }
            : root["s3:".Length..].Split('/', 5) is [var scheme, "", var host, var bucket, .. var prefix]
                ? new()
                {
                    S3 = new()
                    {
                        Endpoint = $"{scheme}//{host}",
                        Bucket = bucket,
                        Prefix = prefix.FirstOrDefault(),
                    },
                }
            : null;
        return spec is null
            ? null
            : new()
            {
                Metadata = new() { Name = "cluster" },
                Spec = spec with
                {
                    Namespaces = [BackupLocation.AllNamespaces],
                    SecretRef = new() { Namespace = "none", Name = "none" },
                },
            };
    }
}
