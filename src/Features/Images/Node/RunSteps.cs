using Google.Protobuf;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Native;
using Orchestrator.Dockerfiles.Paths;
using Orchestrator.Dockerfiles.Planning;
using Orchestrator.NodeAgent.Builds.Files;
using Orchestrator.NodeAgent.Builds.Running;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Contents;
using Orchestrator.NodeAgent.Images;
using Orchestrator.NodeAgent.Machine;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.NodeAgent.Builds;

/// <summary>Carries out RUN.</summary>
sealed class RunSteps(BuildJob job)
{
    const int Killed = 128 + 9;

    public CachedLayer Run(RunStep step, Snapshot parent)
    {
        var bound = step
            .Mounts.Where(mount => mount.From is Source.Context)
            .Distinct()
            .ToDictionary(mount => mount, Select);
        var key = CacheKey.Of(
            parent.Id,
            $"RUN {HasNetwork(step)}",
            CacheKey.Of(step.Arguments),
            CacheKey.Of(step.Environment.Order(StringComparer.Ordinal)),
            CacheKey.Of(job.Start.Hosts.Select(host => $"{host.Key} {host.Value}").Order(StringComparer.Ordinal)),
            CacheKey.Of(step.Script ?? "", step.User, step.WorkingDirectory),
            CacheKey.Of(step.Mounts.SelectMany(mount => Describe(mount, bound.GetValueOrDefault(mount))))
        );
        return job.FindOrCreate(key, () => job.Change(parent, rootfs => Execute(step, rootfs, bound)));
    }

    bool HasNetwork(RunStep step) => step.HasNetwork && !job.Start.NoNetwork;

    List<Selection> Select(RunMount mount) => Select(job.TreeOf((Source.Context)mount.From), mount);

    static List<Selection> Select(FileTree tree, RunMount mount) =>
        Selection.Of(
            tree,
            BuildJob.NameOf(mount.From),
            new CopyInput.Files(mount.Path, mount.Path, null, false, false),
            PathFilter.None
        );

    // Neither a secret's value nor a cache's content is part of the key.
    string[] Describe(RunMount mount, List<Selection>? files) =>
        [
            $"{mount with { From = new Source.Scratch() }}",
            files is null ? job.Snapshots[mount.From].Id : Selection.Fingerprint(files),
        ];

    void Execute(RunStep step, DiskTree rootfs, Dictionary<RunMount, List<Selection>> bound)
    {
        List<IDisposable> held = [];
        try
        {
            // In one order, so that two builds can't wait for each other.
            var locked = step.Mounts.Where(mount => mount.IsLocked).Select(mount => mount.Id).Distinct();
            foreach (var id in locked.Order(StringComparer.Ordinal))
                held.Add(job.Lock($"cache {id}", $"the cache {id}, which another build is using"));
            var network = HasNetwork(step) ? job.Sandbox.Connect(job.Cancel) : null;
            RunMounts mounts = new(rootfs);
            foreach (var file in job.Sandbox.WriteEtc(job.Start.Hosts))
                mounts.Bind(file.Source, file.Destination, file.ReadOnly);
            if (step.Script is { } script)
            {
                var file = job.Workspace.NewPath();
                File.WriteAllText(file, script);
                File.SetUnixFileMode(file, (UnixFileMode)0b111_101_101);
                mounts.Bind(file, RunStep.ScriptPath, isReadOnly: true);
            }

            foreach (var mount in step.Mounts)
                Add(mounts, mount, bound.GetValueOrDefault(mount), held);
            RunConfig config = new(step, rootfs.Root, ImageUser.Resolve(rootfs.Root, step.User), mounts)
            {
                Cgroup = job.Sandbox.Cgroup,
                NetworkNamespace = network,
                AppArmorProfile = SecurityModules.LoadDefaultAppArmorAsync(job.Cancel).GetAwaiter().GetResult(),
                MemoryBytes = job.Options.BuildMemoryBytes
                    ?? Supplies.Read(job.Options.DataDirectory)[Signal.Memory].Capacity / 2,
            };
            PodCgroups.WeighIoLowest(job.Sandbox.Cgroup);
            var exitCode = job.Sandbox.RunAsync(config.ToJson(), RelayAsync, job.Cancel).GetAwaiter().GetResult();
            if (exitCode != 0)
            {
                var hint =
                    exitCode == Killed
                        ? $"; it was killed, perhaps at its memory limit of {config.MemoryBytes >> 20} MiB"
                        : "";
                throw new BuildException($"the command failed with exit code {exitCode}{hint}");
            }

            mounts.RemoveMountPoints();
        }
        finally
        {
            held.ForEach(each => each.Dispose());
        }
    }

    void Add(RunMounts mounts, RunMount mount, List<Selection>? files, List<IDisposable> held)
    {
        switch (mount.Type)
        {
            case MountType.Tmpfs:
                mounts.Tmpfs(mount.Target, mount.SizeBytes, mount.IsReadOnly);
                break;
            case MountType.Secret:
                AddSecret(mounts, mount);
                break;
            case MountType.Cache:
                var key = CacheKey.Of(
                    mount.Id,
                    $"{mount.Uid} {mount.Gid} {mount.Mode}",
                    mount.Path,
                    job.Snapshots[mount.From].Id
                );
                mounts.Bind(
                    job.Cache.UseMount(key, job.Workspace, path => CreateCache(mount, path)),
                    mount.Target,
                    mount.IsReadOnly
                );
                break;
            case MountType.Bind when files is not null:
                mounts.Bind(Materialize(files), mount.Target, mount.IsReadOnly);
                break;
            case MountType.Bind:
                var source = job.Workspace.Mount(job.Snapshots[mount.From]);
                held.Add(source);
                var path = source.Tree.Resolve(mount.Path);
                if (source.Tree.Find(path) is null)
                    throw new BuildException($"/{mount.Path} is not in {BuildJob.NameOf(mount.From)}");
                mounts.Bind(source.Tree.FullPath(path), mount.Target, mount.IsReadOnly);
                break;
        }
    }

    void AddSecret(RunMounts mounts, RunMount mount)
    {
        if (!job.Start.Secrets.TryGetValue(mount.Id, out var secret))
        {
            if (mount.IsRequired)
                throw new BuildException(
                    $"the secret {mount.Id} is required; pass it with --secret id={mount.Id},src=FILE"
                );
            job.Channel.Note($"the secret {mount.Id} was not given, and is not mounted");
            return;
        }

        if (mount.Variable is { } name)
            mounts.Variables.Add($"{name}={secret.ToStringUtf8()}");
        if (mount.Target.Length == 0)
            return;
        var file = job.Workspace.NewRunPath();
        File.WriteAllBytes(file, secret.Span);
        SetOwnerAndMode(file, mount);
        mounts.Bind(file, mount.Target, isReadOnly: true);
    }

    static void SetOwnerAndMode(string path, RunMount mount)
    {
        SyscallException.Check(Libc.Lchown(path, mount.Uid, mount.Gid), "lchown", path);
        File.SetUnixFileMode(path, (UnixFileMode)mount.Mode);
    }

    void CreateCache(RunMount mount, string path)
    {
        if (mount.From is Source.Scratch)
            Directory.CreateDirectory(path);
        else
        {
            using var source = job.Workspace.Mount(job.Snapshots[mount.From]);
            var files = Select(source.Tree, mount);
            if (!files[0].Top.IsDirectory)
                throw new BuildException($"the source /{mount.Path} of a cache mount is not a directory");
            Directory.Move(Materialize(files), path);
        }

        SetOwnerAndMode(path, mount);
    }

    /// <summary>A copy that the step may change.</summary>
    string Materialize(List<Selection> files)
    {
        const string Name = "source";
        var tree = job.Workspace.NewTree();
        Selection.FetchContents(files);
        new FileCopy(new TreeWriter(tree, null, null), job.Options.ImageLimits, job.Cancel).Run(
            files,
            Name,
            intoDirectory: false
        );
        return tree.FullPath(Name);
    }

    async Task RelayAsync(Stream output)
    {
        SecretMask mask = new(job.Start.Secrets.Values.Select(secret => secret.ToByteArray()));
        var buffer = new byte[16 << 10];
        for (var read = -1; read != 0; )
        {
            read = await output.ReadAsync(buffer, job.Cancel);
            if (mask.Apply(buffer.AsSpan(0, read), isLast: read == 0) is { Length: > 0 } shown)
                await job.Channel.SendAsync(new BuildReply { Output = UnsafeByteOperations.UnsafeWrap(shown) });
        }
    }
}
