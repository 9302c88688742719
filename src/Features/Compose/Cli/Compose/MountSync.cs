using System.Security.Cryptography;
using Orchestrator.Cli.Native;
using Orchestrator.Compose;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Sync;
using Orchestrator.Contracts;
using Orchestrator.Manifests.Files;
using Orchestrator.Model.Pods;

namespace Orchestrator.Cli.Commands.Applications.Compose;

/// <summary>Brings the project's files to the claims of its bind mounts, before the services see them.</summary>
/// <param name="directory">The project's.</param>
sealed class MountSync(ProjectObjects objects, string directory, UpSettings settings)
{
    readonly string _checkout = Convert.ToHexString(
        SHA256.HashData(System.Text.Encoding.UTF8.GetBytes($"{Environment.MachineName}:{directory}"))
    )[..12];

    /// <summary>The services of this and earlier runs.</summary>
    readonly HashSet<string> _served = [];

    /// <summary>The claims that were copied as a whole.</summary>
    readonly HashSet<BindClaim> _complete = [];

    /// <summary>Null unless it is for a deploy.</summary>
    public ReleaseMounts? Release { get; init; }

    public Task RunAsync(ConvertedProject converted, CancellationToken token) =>
        RunAsync(converted, converted.Services, token);

    /// <summary>Copies only what these services mount.</summary>
    public async Task RunAsync(
        ConvertedProject converted,
        IReadOnlyList<ConvertedService> services,
        CancellationToken token
    )
    {
        _served.UnionWith(services.Select(each => each.Name));
        var pending = services.SelectMany(each => each.Synced, (_, mount) => mount.Claim).Except(_complete).ToHashSet();
        // New files belong to the user of a service that writes there, so those come first.
        foreach (
            var service in converted.Services.OrderBy(each =>
                (each.Synced.All(mount => mount.IsReadOnly), UserOf(converted, each) is null)
            )
        )
        {
            if (
                converted.WorkloadOf(service) is null
                || service.Synced.Where(each => pending.Remove(each.Claim)).ToList() is not [_, ..] mounts
            )
                continue;
            var held = await PrepareAsync(converted, service, token);
            await held.UseAsync(
                async pod =>
                {
                    foreach (var mount in mounts)
                        await SyncAsync(new(pod, mount.Claim), converted, mount.Inner, token);
                },
                token
            );
        }

        if (Release?.Omitted.TakeList(directory) is { } list)
            await Console.Error.WriteLineAsync(
                $"note: not copied to the cluster, as private or ignored by Git: {list}. To get a path in, mount it by name with :ro"
            );
    }

    static string? UserOf(ConvertedProject converted, ConvertedService service) =>
        converted.WorkloadOf(service) is not { } workload
        || ProjectChanges.TemplateOf(workload.Resource) is not { } template
            ? null
        : template.Spec.Containers[0].SecurityContext is { RunAsUser: { } uid } context
            ? $"{uid}:{context.RunAsGroup}".TrimEnd(':')
        : template.Metadata.Annotations.GetValueOrDefault(ContainerAnnotations.User);

    /// <summary>The pod mounts all claims of the service's group, so that new ones land on the node of the others.</summary>
    async Task<HeldPod> PrepareAsync(ConvertedProject converted, ConvertedService service, CancellationToken token)
    {
        var held = HeldPod.Like(objects, converted.PodSpecOf(service));
        if (UserOf(converted, service) is { } user)
            held.Annotations[ContainerAnnotations.User] = user;
        HashSet<string> claims = [.. service.Synced.Select(each => each.Claim.IndexClaim)];
        foreach (var spec in converted.Services.Where(each => each.Group == service.Group).Select(converted.PodSpecOf))
        {
            held.PlaceLike(spec);
            claims.UnionWith(
                spec?["volumes"]?.AsArray()
                    .Select(each => (string?)each?["persistentVolumeClaim"]?["claimName"])
                    .OfType<string>()
                    ?? []
            );
        }

        held.MountClaims(claims);
        await objects.ApplyAsync(
            converted
                .Objects.Where(each =>
                    each.Resource is Model.Storage.PersistentVolumeClaim && claims.Contains(each.Resource.Name)
                )
                .Select(each => each.Written),
            token
        );
        return held;
    }

    /// <param name="inner">Paths in it whose content other claims hold.</param>
    async Task SyncAsync(
        ClaimFiles files,
        ConvertedProject converted,
        IReadOnlyList<string> inner,
        CancellationToken token
    )
    {
        var (claim, tree) = (files.Claim, new LocalTree(new LocalFiles().RealPath(files.Claim.Path)));
        var users = converted
            .Services.SelectMany(each => each.Synced, (service, mount) => (service.Name, Mount: mount))
            .Where(each => each.Mount.Claim == claim)
            .ToList();
        var omits = Release?.FilterOf(claim, users.ConvertAll(each => each.Mount))
            ?? (path => path.Length > 0 && SlashPath.Join(claim.Path, path) == SlashPath.Join(directory, ".git"));
        await files.LoadAsync(token);
        var history = Release is null ? null : await ClaimHistory.ReadAsync(files, Release.Number, token);
        history?.Begin();
        // A database's directory may not even be readable.
        var local = WithOpenRoot(
            omits("") ? [] : tree.List(path => inner.Contains(SlashPath.GetDirectoryName(path)) || omits(path)),
            files
        );
        var versions = ClaimFiles.Versions(local);
        var plan = SyncPlan.Of(
            versions,
            ClaimFiles.Versions(files.Remote),
            files.Index.Where(each => local.ContainsKey(each.Key) || !omits(each.Key)).ToDictionary(),
            HashOf,
            _checkout,
            settings.Overwrite
        );
        var later = users.FindAll(each => !_served.Contains(each.Name));
        var parts = users.Except(later).Select(each => each.Mount.Part).ToList();
        if (later.Count == 0 || parts.Contains(""))
            _complete.Add(claim);
        else
            plan = new([.. plan.Copy.Where(IsDue)], [.. plan.Remove.Where(IsDue)], [.. plan.Conflicts.Where(IsDue)]);

        // The claim may have the only copy by now.
        var isRemoved = plan.Remove.ToLookup(path =>
            settings.Overwrite || settings.Deleted.Contains(SlashPath.Join(claim.Path, path)) || local.ContainsKey(path)
        );
        // The checkout's owner means nothing in a container. Other owners were set by one, under Docker.
        var owner = FileStatus.Of($"{directory}/.").Uid;
        List<string> remove = [.. isRemoved[true]];
        List<ContainerFile> copy =
        [
            .. plan.Copy.Select(path => new ContainerFile(local[path])
            {
                PreferContainerUser = local[path].Uid == owner,
            }),
        ];
        var early = later.Find(each => plan.Copy.Any(path => ReleaseMounts.IsWithin(path, each.Mount.Part))).Name;
        if (early is not null && files.Index.Count > 0)
            await Console.Error.WriteLineAsync(
                $"note: a migration needs the new files of {claim.Key}, so {early} gets them now; they go back if the release fails"
            );
        await (history?.KeepAsync(remove, copy, token) ?? Task.CompletedTask);
        var skipped = await files.ChangeAsync(remove, copy, tree.Open, token);
        await files.SaveIndexAsync(versions, path => new(versions[path], HashOf(path), _checkout), token);
        await (history?.TrimAsync(token) ?? Task.CompletedTask);
        Report(files, tree, [.. plan.Conflicts, .. skipped], [.. isRemoved[false]], local.Keys);

        bool IsDue(string path) =>
            parts.Exists(part => ReleaseMounts.IsWithin(path, part) || ReleaseMounts.IsWithin(part, path));

        string HashOf(string path)
        {
            if (local[path].Type != ContainerFile.FileType)
                return local[path].Version;
            using var content = tree.Open(local[path]);
            var hash = Convert.ToHexString(SHA256.HashData(content))[..32];
            // After an edit meanwhile, it is not the hash of what was sent.
            return FileStatus.Of(SlashPath.Join(tree.Root, path)).ModifiedNanoseconds > local[path].ModifiedNanoseconds
                ? ""
                : hash;
        }
    }

    /// <summary>A database wants its directory empty, and an entrypoint may switch to any user.</summary>
    static OrderedDictionary<string, ContainerFile> WithOpenRoot(
        OrderedDictionary<string, ContainerFile> local,
        ClaimFiles files
    ) =>
        local.Values.All(each =>
            each is { Path: "", Type: ContainerFile.DirectoryType } || FileEntry.Placeholders.Contains(each.Path)
        ) && (local.Count > 0 || files.Remote.Count == 0)
            ? new()
            {
                [""] = new()
                {
                    Mode = ContainerFile.DirectoryType | 0b111_111_111,
                    ModifiedNanoseconds = TimeProvider.System.GetUtcNow().ToUnixTimeSeconds() * 1_000_000_000,
                },
            }
            : local;

    void Report(ClaimFiles files, LocalTree tree, List<string> conflicts, List<string> gone, IEnumerable<string> copied)
    {
        const string Conflict = "changed both here and in the cluster, and is left as the service has it",
            Gone = "is gone here, and stays in the cluster",
            Exec = "delete it with `orch compose exec`";
        files.Warn(conflicts, Release is null ? $"{Conflict}; `up --overwrite` replaces it" : Conflict);
        files.Warn(gone, Release is null ? $"{Gone}; `up --overwrite` deletes it" : $"{Gone}; {Exec}");
        files.Warn(
            [
                .. files
                    .Index.Keys.Except(copied)
                    .Where(path =>
                        files.Remote.ContainsKey(path)
                        && Release?.Omitted.IsPrivate(SlashPath.Join(tree.Root, path)) == true
                    ),
            ],
            $"is private, but an earlier deploy copied it to the cluster; {Exec}"
        );
    }
}
