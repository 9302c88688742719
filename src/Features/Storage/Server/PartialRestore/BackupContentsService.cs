using Grpc.Core;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts;
using Orchestrator.Manifests.Validation;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Storage;
using Orchestrator.Store;
using Orchestrator.Volumes.Backups;

namespace Orchestrator.Volumes.PartialRestore;

/// <summary>The gRPC API of partial restores. Each method authorizes its caller before it opens a backup.</summary>
sealed class BackupContentsService(
    ClusterStore store,
    RequestPipeline pipeline,
    BackupReader reader,
    RestoreRun restore
) : BackupContents.BackupContentsBase
{
    const int MaxWaiting = 4;

    /// <summary>Each request holds a second state of the cluster in memory.</summary>
    readonly FairLimiter _states = new(2, MaxWaiting);

    /// <summary>Each runs restic for as long as its client reads.</summary>
    readonly FairLimiter _downloads = new(4, MaxWaiting);

    public override Task<BackupReport> Compare(BackupSelection request, ServerCallContext context) =>
        ServeAsync(_states, context, async () =>
        {
            var view = await OpenAsync(Authorized(request, context.User()), context);
            return new BackupReport
            {
                Backup = view.Backup.Id,
                Available = { view.Backup.Available },
                Items = { BackupComparison.Of(view) },
                Warnings = { view.Warnings() },
            };
        });

    public override Task<BackupReport> Restore(PartialRestoreRequest request, ServerCallContext context) =>
        ServeAsync(_states, context, async () =>
        {
            // A namespace is restored with its content.
            if (request.Selection is { Kind: Namespace.KindName } named)
                request.Selection = new() { Snapshot = named.Snapshot, Namespace = named.Name };
            var selection = request.Selection = Authorized(request.Selection ?? new(), context.User());
            if (request.TargetNamespace is "")
                request.TargetNamespace = selection.Namespace;
            else if (selection.Namespace is "")
                throw RpcErrors.Invalid(
                    $"a {selection.Kind} is cluster-scoped, and can't be restored into a namespace"
                );
            else
                RequireNamespaceName(request.TargetNamespace);
            var view = await OpenAsync(selection, context);
            return await restore.RunAsync(view.Backup, request, context.User(), context.CancellationToken);
        });

    public override Task ReadVolume(
        ReadVolumeRequest request,
        IServerStreamWriter<ReadVolumeResponse> responseStream,
        ServerCallContext context
    ) => ServeAsync(_downloads, context, async () =>
        {
            pipeline.Authorize(context.User(), VolumeOperationPlugin.ReadData(request.Namespace));
            var path = VolumeFiles.Locate(request.Path);
            var (backup, volume) = await ServeAsync(_states, context, () => FindVolumeAsync(request, context));
            await VolumeFiles.SendAsync(
                reader.FilesOf(volume),
                backup,
                path,
                request.Content,
                responseStream,
                context.CancellationToken
            );
            return true;
        });

    async Task<(BackupId, SavedVolume)> FindVolumeAsync(ReadVolumeRequest request, ServerCallContext context)
    {
        ResourceKey claim = new(PersistentVolumeClaim.KindName, request.Namespace, request.Claim);
        BackupSelection selection = new()
        {
            Snapshot = request.Snapshot,
            Namespace = claim.Namespace,
            Kind = claim.Kind,
            Name = claim.Name,
        };
        var view = await OpenAsync(Authorized(selection, context.User()), context);
        view.RequireData();
        return view.Backup.Volumes.TryGetValue(claim, out var volume)
            ? (new(view.Backup.Id) { UnixSeconds = volume.Taken.ToUnixTimeSeconds() }, volume)
            : throw new RpcException(
                new(StatusCode.NotFound, $"backup {view.Backup.Id.Snapshot} has no data of claim {claim.Name}")
            );
    }

    /// <returns>The selection, without a namespace if its kind has none.</returns>
    BackupSelection Authorized(BackupSelection selection, Caller caller)
    {
        var kind = selection.Kind is ""
            ? null
            : pipeline.Registry.FindByStorageName(selection.Kind)
                ?? throw RpcErrors.Invalid($"there is no kind {selection.Kind}");
        pipeline.Authorize(
            caller,
            kind is null
                ? new("list", "", "pods", selection.Namespace)
                : new(selection.Name is "" ? "list" : "get", kind, selection.Namespace, selection.Name)
        );
        if (kind is null && selection.Name is not "")
            throw RpcErrors.Invalid("a name needs a kind");
        if (kind?.Namespaced == false)
            return new(selection) { Namespace = "" };
        RequireNamespaceName(selection.Namespace);
        return selection;
    }

    static void RequireNamespaceName(string name)
    {
        if (
            new ObjectRules(Namespaced: false).CheckCreate(new Namespace { Metadata = new() { Name = name } })
            is [var problem, ..]
        )
            throw RpcErrors.Invalid($"the namespace {problem.Message}");
    }

    async Task<BackupView> OpenAsync(BackupSelection selection, ServerCallContext context)
    {
        await store.ReadAsync(context.CancellationToken);
        var wanted = selection.Kind is ""
            ? $"namespace {selection.Namespace}"
            : $"{new ResourceKey(selection.Kind, selection.Namespace, selection.Name)}".TrimEnd('/');
        return ViewOf(await reader.OpenAsync(selection.Snapshot, wanted, Holds, context.CancellationToken));

        BackupView ViewOf(OpenBackup backup) =>
            new(backup, store.Current, pipeline.Registry, context.User(), selection);

        // What is left of an emptied namespace does not end the search.
        bool Holds(OpenBackup backup) =>
            ViewOf(backup)
                .Saved()
                .Exists(each => selection.Snapshot is not "" || each.Namespace == selection.Namespace);
    }

    async Task<T> ServeAsync<T>(FairLimiter limiter, ServerCallContext context, Func<Task<T>> serve)
    {
        using var permit = await limiter.AcquireAsync(context.User().Name, context.CancellationToken)
            ?? throw new RpcException(
                new(StatusCode.ResourceExhausted, "too many of your requests are reading backups; retry later")
            );
        try
        {
            return await RpcErrors.Translated(serve);
        }
        catch (Exception failure)
            when (failure
                    is IOException
                        or UnauthorizedAccessException
                        or VolumeOperationException
                        or CorruptDataException
            )
        {
            // The reason names the target, which only administrators see.
            var reason = Authorization.Allows(store.Current, context.User(), RequestAttributes.Everything)
                ? failure.Message
                : "an administrator who repeats this sees why";
            throw new RpcException(new(StatusCode.FailedPrecondition, $"the backup can't be read: {reason}"));
        }
    }
}
