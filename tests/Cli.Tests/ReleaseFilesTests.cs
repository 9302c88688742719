using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Cli.Commands.Applications.Deploy;
using Orchestrator.Cli.Commands.Applications.Images;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Loading;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;

namespace Orchestrator.Cli.Tests;

/// <summary>A bind mount's claim through releases, failures and rollbacks. The claims are in the cluster's scratch directory.</summary>
[Collection(ApiCluster.Collection)]
public sealed class ReleaseFilesTests
{
    int _edits;

    [Fact]
    public async Task Files_change_by_stage_and_go_back_without_the_uploads()
    {
        await using var cluster = await ApiCluster.StartAsync();
        using ProjectObjects objects = new(new([new Uri(cluster.Url)]), "shop", Namespace.Default);
        var folder = $"{cluster.Scratch}/shop";
        const string Services = """
            services:
              migrate: {image: x, volumes: ["./html/db:/db:ro"]}
              web: {image: x, volumes: ["./html:/www"]}
            """;
        Write(folder, $"compose.yaml={Services}", "html/page=1", "html/db/sql=1", "html/conf=1", "html/.env=secret");
        OmittedFiles omitted = new([]);
        var project = ProjectLoader.Load(new(folder, new Dictionary<string, string>()), omitted.Reader);
        var converted = ProjectConverter.Convert(project, new(Namespace.Default) { Cluster = new([], [], false) });
        var claim = $"{cluster.Scratch}/{converted.Services[0].Synced[0].Claim.Name}";

        await CopyAsync(1, "migrate", "web");
        Assert.Equal("conf=1 db/sql=1 page=1", Served());

        Write(folder, "html/page=2", "html/db/sql=2", "html/new/page=2", "html/conf=2");
        await CopyAsync(2, "migrate");
        Assert.Equal("conf=1 db/sql=2 page=1", Served());
        await RestoreAsync(1, current: 2);
        Assert.Equal("conf=1 db/sql=1 page=1", Served());
        Assert.Empty(Directory.GetFiles($"{claim}/replaced"));

        await CopyAsync(3, "migrate", "web");
        Assert.Equal("conf=2 db/sql=2 new/page=2 page=2", Served());
        Write($"{claim}/content", "conf=mine", "upload=mine");
        await RestoreAsync(1, current: 4);
        Assert.Equal("conf=mine db/sql=1 page=1 upload=mine", Served());
        await RestoreAsync(3, current: 5);
        Assert.Equal("conf=mine db/sql=2 new/page=2 page=2 upload=mine", Served());

        for (var release = 6; release <= 17; release++)
        {
            Write(folder, $"html/page={release}");
            await CopyAsync(release, "web");
        }

        Assert.Equal(10, Directory.GetFiles($"{claim}/replaced").Length);
        await RestoreAsync(7, current: 18);
        Assert.Contains(" page=7 ", Served());

        async Task CopyAsync(int release, params string[] stages)
        {
            ReleaseFiles files = new(objects, folder, omitted, release);
            foreach (var service in stages)
            {
                var stage = converted.Objects.Where(each => ProjectChanges.ServiceOf(each.Resource) == service);
                await WithNodeAsync(cluster, objects, files.CopyAsync(converted, stage, default));
            }
        }

        Task RestoreAsync(int release, int current) =>
            WithNodeAsync(
                cluster,
                objects,
                ReleaseFiles.RestoreAsync(objects, converted.Objects, release, current, default)
            );

        string Served() =>
            string.Join(
                ' ',
                Directory
                    .GetFiles($"{claim}/content", "*", SearchOption.AllDirectories)
                    .Select(path => $"{Path.GetRelativePath($"{claim}/content", path)}={File.ReadAllText(path)}")
                    .Order(StringComparer.Ordinal)
            );
    }

    /// <summary>Binds the claims and sets up the held pods, until the work ends.</summary>
    static async Task WithNodeAsync(ApiCluster cluster, ProjectObjects objects, Task work)
    {
        for (Query all = new(Namespace.Default, ""); !work.IsCompleted; await Task.Delay(10))
        {
            var pods = await all.FindAsync(objects.Cluster, new(KnownKinds.Of(Pod.KindName), null), default);
            foreach (var pod in pods.Cast<Pod>().Where(each => each.Spec.NodeName is null))
            {
                var claims = await objects.ListAsync([PersistentVolumeClaim.KindName], default);
                PodStatus status = new()
                {
                    Conditions =
                    [
                        new() { Type = PodConditions.PodReadyToStartContainers, Status = ConditionStatus.True },
                    ],
                    ContainerStatuses =
                    [
                        new()
                        {
                            Name = "held",
                            Image = "x",
                            ImageId = "x",
                        },
                    ],
                };
                foreach (var claim in claims.Cast<PersistentVolumeClaim>().Where(each => !each.IsBound()))
                {
                    await cluster.WriteAsync(
                        new Update(claim with { Spec = claim.Spec with { VolumeName = "volume" } })
                    );
                    var stored = cluster.Stored<PersistentVolumeClaim>($"pvc/{claim.Name}");
                    await cluster.WriteAsync(
                        new UpdateStatus(stored with { Status = new() { Phase = ClaimPhase.Bound } })
                    );
                }

                await cluster.WriteAsync(new Update(pod with { Spec = pod.Spec with { NodeName = "n1" } }));
                await cluster.WriteAsync(
                    new UpdateStatus(cluster.Stored<Pod>($"pod/{pod.Name}") with { Status = status })
                );
            }
        }

        await work;
    }

    /// <param name="files">Each as <c>path=content</c>.</param>
    void Write(string directory, params string[] files)
    {
        foreach (var parts in files.Select(each => each.Split('=', 2)))
        {
            var path = $"{directory}/{parts[0]}";
            Directory.CreateDirectory(Path.GetDirectoryName(path) ?? "");
            File.WriteAllText(path, parts[1]);
            File.SetLastWriteTimeUtc(path, DateTime.UnixEpoch.AddDays(++_edits));
        }
    }
}
