using Grpc.Core;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.Rollbacks;
using Orchestrator.Contracts;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Policies;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Registry;
using Orchestrator.Store;
using static Orchestrator.Contracts.BackupItem.Types;

namespace Orchestrator.Volumes.PartialRestore;

/// <summary>Carries out a partial restore as its caller: a dry run of all objects, then the images, then the objects.</summary>
sealed class RestoreRun(
    ClusterStore store,
    RequestPipeline pipeline,
    BackupReader reader,
    ImageRestore images,
    ApiServerOptions options,
    TimeProvider clock
)
{
    /// <summary>Well within the limits of a transaction, also after mutating webhooks.</summary>
    const int MaxBatchBytes = 4 << 20,
        MaxBatchSteps = 2000;

    /// <summary>An error travels in a header.</summary>
    const int MaxProblems = 5;

    public async Task<BackupReport> RunAsync(
        OpenBackup backup,
        PartialRestoreRequest request,
        Caller caller,
        CancellationToken token
    )
    {
        var (view, plan) = await PlanAsync();
        var missing = plan.Images;
        var pushed = request.SkipImages ? [] : missing;
        foreach (var image in pushed)
            if (
                !view.Allows(RegistryAccess.Pull(image.Repository))
                || !view.Allows(RegistryAccess.Push(image.Repository))
            )
                throw new RpcException(
                    new(
                        StatusCode.PermissionDenied,
                        $"forbidden: restoring image {image.Repository} needs the rights to pull and push it; --skip-images restores the rest"
                    )
                );
        var warnings = await WriteAsync(plan.Steps, caller, dryRun: true, token);
        var isolated = await IsolateAsync(request, plan, caller, token);
        if (isolated.Length > 0 && !request.DryRun)
            (view, plan) = await PlanAsync(); // an overwrite of the namespace must keep its isolation
        if (!request.DryRun)
        {
            foreach (var image in pushed)
                await images.RunAsync(image, new(backup.State), reader.FilesOf(backup.Id), token);
            if (pushed.Count > 0)
                (view, plan) = await PlanAsync(); // that may have taken long
            foreach (var batch in Batches(plan.Steps))
                await WriteAsync(batch, caller, dryRun: false, token);
        }

        return new()
        {
            Backup = backup.Id,
            Items =
            {
                missing.Select(image => image.Item(request.SkipImages ? Outcome.Skip : Outcome.Create)),
                plan.Steps.Select(step => BackupComparison.Item(step.Outcome, step.Object, step.Note, step.Live)),
            },
            Warnings = { view.Warnings(), plan.Warnings, plan.Claims.Warnings, warnings, isolated },
            Restores = { plan.Claims.Restores.Select(each => each.ToUserMessage()) },
        };

        async Task<(BackupView, RestorePlan)> PlanAsync()
        {
            BackupView current = new(
                backup,
                await store.ReadAsync(token),
                pipeline.Registry,
                caller,
                request.Selection
            );
            RestorePlan decided = new(
                current,
                request,
                options.Ipv6,
                static () => $"{Guid.NewGuid()}",
                clock.GetUtcNow(),
                NamespaceDeletion.StateBefore(store, current.Then, current.Now, request.Selection.Namespace)
            );
            return decided.Claims.Problems is [_, ..] problems ? throw Rejected(problems) : (current, decided);
        }
    }

    /// <summary>Isolates an existing namespace that workloads are copied into. A new one is created isolated.</summary>
    /// <returns>What the user is told of that.</returns>
    async Task<string[]> IsolateAsync(
        PartialRestoreRequest request,
        RestorePlan plan,
        Caller caller,
        CancellationToken token
    )
    {
        var (state, target) = (store.Current, request.TargetNamespace);
        if (target == request.Selection.Namespace)
            return [];
        string[] notice = [$"the pods of {target} reach only each other, until `orch isolation lift {target}`"];
        if (CopyTarget.Undecided(state, target, plan.Steps) is not { } home)
            return state.Find(new(Namespace.KindName, "", target)) is null ? notice : [];
        if (CopyTarget.Problem(state, home) is { } problem)
            throw Rejected([problem]);
        // The caller may lack the right to change the namespace, and gains nothing by this.
        WriteRequest write = new(Caller.Controller(caller.Author), Origin.Orch, draft =>
            draft.Add(new Update(home.WithLevel(IsolationLevel.Full)))
        );
        await pipeline.WriteAsync(write with { DryRun = request.DryRun }, token);
        return notice;
    }

    static RpcException Rejected(IEnumerable<string> problems) =>
        new(new(StatusCode.FailedPrecondition, $"cannot restore: {string.Join(". ", problems.Take(MaxProblems))}"));

    static IEnumerable<List<RestoreStep>> Batches(IEnumerable<RestoreStep> steps)
    {
        (List<RestoreStep> batch, var bytes) = ([], 0);
        foreach (var step in steps.Where(each => each.Operations.Count > 0))
        {
            if (bytes >= MaxBatchBytes || batch.Count == MaxBatchSteps)
            {
                yield return batch;
                (batch, bytes) = ([], 0);
            }

            batch.Add(step);
            bytes += step.Dependents.Prepend(step.Object).Sum(each => ModelJson.Encode(each).Length);
        }

        yield return batch;
    }

    /// <returns>The warnings of admission.</returns>
    async Task<IEnumerable<string>> WriteAsync(
        IReadOnlyList<RestoreStep> steps,
        Caller caller,
        bool dryRun,
        CancellationToken token
    )
    {
        var writes = steps
            .SelectMany(step => step.Operations, (step, operation) => (Operation: operation, step.Dependents))
            .Select(
                (each, index) =>
                    new WriteStep(index, each.Operation)
                    {
                        IsRestored = each.Operation is not Create { Resource: VolumeRestore },
                        Dependents = each.Dependents,
                        RestoresFieldManagers = true,
                    }
            );
        try
        {
            var outcome = await pipeline.WriteAsync(
                new(caller, Origin.Orch, draft => draft.Steps.AddRange(writes)) { DryRun = dryRun },
                token
            );
            return outcome.Decision.Steps.SelectMany(step => step.Warnings.Select(warning => $"{step.Key}: {warning}"));
        }
        catch (RejectedException rejected)
        {
            // The client sent no objects, so an index would tell it nothing.
            throw Rejected(
                rejected.Problems.Select(each =>
                    $"{each.Key}: {(each.Path is "" ? "" : $"{each.Path}: ")}{each.Message}"
                )
            );
        }
    }
}
