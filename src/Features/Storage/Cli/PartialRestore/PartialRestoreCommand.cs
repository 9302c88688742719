using System.CommandLine;
using Orchestrator.Cli.Commands.Nodes.Volumes;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Model.Storage.Operations;
using static Orchestrator.Contracts.BackupItem.Types;

namespace Orchestrator.Cli.Commands.Administration.PartialRestore;

/// <summary><c>orch cluster backups restore</c>: shows the plan, restores, and waits for the volumes.</summary>
static class PartialRestoreCommand
{
    public static Command Create(SharedOptions shared)
    {
        BackupOptions options = new(shared);
        Option<string> target = new("--to-namespace") { Description = "restore a copy into this namespace" };
        Option<bool> overwrite = new("--overwrite") { Description = "replace objects that differ from the backup" },
            data =
                new("--overwrite-data")
                {
                    Description =
                        "replace the data of existing claims and restart their pods; the old volumes are kept",
                },
            empty = new("--allow-empty-volumes") { Description = "also create claims whose data is not in the backup" },
            skipImages = new("--skip-images") { Description = "do not restore images to the cluster's registry" },
            yes =
                new("--yes", "-y") { Description = "do not ask after showing the plan; only a terminal is ever asked" };
        var dryRun = DryRun.Option("only show the plan");
        Command command = new("restore", "Restore a namespace or an object from a backup into the running cluster.")
        {
            options.Objects,
            target,
            overwrite,
            data,
            empty,
            skipImages,
            dryRun,
            yes,
        };
        return options.WithAction(command, async (cluster, parsed, token) =>
        {
            PartialRestoreRequest request = new()
            {
                Selection = options.Read(parsed),
                TargetNamespace = parsed.GetValue(target) ?? "",
                Overwrite = parsed.GetValue(overwrite),
                OverwriteData = parsed.GetValue(data),
                AllowEmptyVolumes = parsed.GetValue(empty),
                SkipImages = parsed.GetValue(skipImages),
            };
            if (request.Selection.Kind is "" && shared.GivenNamespace(parsed) is null)
                throw new CliException(
                    "name what to restore: an object, such as deployment/web, or a whole namespace with -n"
                );
            // An unset shell variable must not turn a copy into a restore over the original.
            if (parsed.GetValue(target) is "" || parsed.GetValue(options.Snapshot) is "")
                throw new CliException("--to-namespace and --snapshot can't be empty");

            var plan = await SendAsync(cluster, new(request) { DryRun = true }, token);
            Console.WriteLine($"Plan for backup {BackupOptions.Describe(plan.Backup)}:");
            foreach (var item in plan.Items.Where(each => each.Outcome != Outcome.Unchanged))
                BackupOptions.Print(item);
            plan.Warnings.ToList().ForEach(new Warnings().Print);
            if (plan.Restores.Count == 0 && plan.Items.All(item => item.Outcome is Outcome.Unchanged or Outcome.Skip))
                Console.WriteLine("nothing to restore");
            else if (!parsed.GetValue(dryRun))
            {
                DataPrompt.Ask(parsed.GetValue(yes));
                request.Selection.Snapshot = plan.Backup.Snapshot;
                await RunAsync(cluster, request, token);
            }

            return 0;
        });
    }

    static async Task RunAsync(ClusterConnection cluster, PartialRestoreRequest request, CancellationToken token)
    {
        try
        {
            var report = await SendAsync(cluster, request, token);
            foreach (var restore in report.Restores.Select(each => each.ToResource<VolumeRestore>()))
            {
                var status = await OperationClient.FollowAsync(cluster, restore, token);
                if (status?.Phase != VolumeOperationPhase.Succeeded)
                    throw new CliException(
                        $"claim {restore.Spec.ClaimName} was not restored: {status?.Message ?? "its VolumeRestore was deleted"}"
                    );
                Console.WriteLine($"persistentvolumeclaim/{restore.Spec.ClaimName} restored on {status.Node}");
            }

            var counts = report.Items.CountBy(item => item.Outcome).ToDictionary();
            if (Count(Outcome.Defer) > 0)
                await SendAsync(cluster, new(request) { Overwrite = false, OverwriteData = false }, token);
            Console.WriteLine(
                $"{Count(Outcome.Create) + Count(Outcome.Defer)} created, {Count(Outcome.Overwrite)} overwritten, {Count(Outcome.Skip)} skipped"
            );

            int Count(Outcome outcome) => counts.GetValueOrDefault(outcome);
        }
        catch
        {
            await Console.Error.WriteLineAsync(
                $"The restore is not complete. To continue, repeat the command with --snapshot {request.Selection.Snapshot}"
            );
            throw;
        }
    }

    static Task<BackupReport> SendAsync(
        ClusterConnection cluster,
        PartialRestoreRequest request,
        CancellationToken token
    ) => cluster.AskBackupContentsAsync(client => client.RestoreAsync(request, cancellationToken: token).ResponseAsync);
}
