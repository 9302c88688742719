using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Conversion;
using Orchestrator.ApiServer.DynamicAdmission;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Pipeline;

/// <summary>
/// The one way to change objects, for REST, gRPC and controllers: authorize, read, decode, admit, commit, audit. An
/// adapter authenticates its caller and says how its request is decoded.
/// </summary>
public sealed class RequestPipeline(
    ClusterStore store,
    ServedResources resources,
    ApiServerOptions options,
    TimeProvider clock,
    IEnumerable<IAdmissionPlugin> plugins,
    INodeMembership? members = null,
    DynamicAdmissionChain? dynamic = null,
    VersionConverter? versions = null,
    OutcomeLog? outcomes = null
)
{
    /// <summary>How often a request is decided again because another writer was faster.</summary>
    const int MaxAttempts = 32;

    /// <summary>Every server remembers the ids of recent requests.</summary>
    const int MaxRequestIdLength = 128;

    /// <summary>As many again are for requests that may wait for a webhook, so that they hold up no others.</summary>
    const int Turns = 64;

    readonly AdmissionContext _admission = new(static () => Guid.NewGuid().ToString(), options.Ipv6, members)
    {
        Plugins = [.. plugins],
    };

    /// <summary>Requests that lost a race for the same object take turns, so that one of them wins each round.</summary>
    readonly SemaphoreSlim[] _turns = [.. Enumerable.Range(0, 2 * Turns).Select(_ => new SemaphoreSlim(1))];

    public ResourceRegistry Registry => resources.Current;

    public WatchSlots Watches { get; } = new(outcomes);

    /// <summary>For a read, or for a request that a node serves.</summary>
    /// <exception cref="ApiException">401 or 403.</exception>
    public void Authorize(Caller caller, RequestAttributes access) =>
        Authorization.Require(store.Current, caller, access);

    /// <exception cref="ApiException">It is not authorized, or can't be decoded.</exception>
    /// <exception cref="RejectedException">Admission found problems.</exception>
    /// <exception cref="NotAppliedException">A precondition failed, or other writers kept being faster.</exception>
    public async Task<WriteOutcome> WriteAsync(WriteRequest request, CancellationToken token)
    {
        if (request.RequestId.Length > MaxRequestIdLength)
            throw ApiException.BadRequest($"a request ID has at most {MaxRequestIdLength} characters");
        if (request.Access is { } access)
            Authorize(request.Caller, access);
        SemaphoreSlim? turn = null;
        try
        {
            for (var attempt = 1; ; attempt++)
            {
                var (outcome, key, reviewed) = await store.DecideAsync(
                    basis => TryAsync(request, basis, attempt, token),
                    token
                );
                if (outcome is not null)
                    return outcome;
                if (turn is not null)
                    continue;
                var next = _turns[(uint)key.GetHashCode() % Turns + (reviewed ? Turns : 0)];
                await next.WaitAsync(token);
                turn = next;
            }
        }
        finally
        {
            turn?.Release();
        }
    }

    /// <summary>
    /// For the leader's loops. They decide on their own snapshot and again after a conflict, so this reads nothing and
    /// tries once.
    /// </summary>
    public Task<ApplyResult> WriteAsync(
        string controller,
        Fence? fence,
        IEnumerable<Operation> operations,
        CancellationToken token
    )
    {
        var request = new WriteRequest(Caller.Controller(controller), Origin.Controller, draft =>
        {
            foreach (var operation in operations)
                draft.Add(operation);
        });
        var state = store.Current;
        var command = new Command(CommandId("", 1), clock.GetUtcNow(), controller)
        {
            Fence = fence,
            Operations = AdmissionChain.Admit(Decode(request, state, isRepeat: false), _admission).Operations,
        };
        return IsEmpty(command)
            ? Task.FromResult<ApplyResult>(new Applied(state.Revision, []))
            : store.WriteAsync(command, token);
    }

    /// <summary>Admits an object that a controller has made from a user's template. Nothing is written.</summary>
    /// <param name="account">The service account in kube-system that webhooks and policies see as the user.</param>
    public async Task<(Resource Admitted, string? Rejection)> AdmitPlannedAsync(
        string account,
        Resource planned,
        bool dryRun,
        CancellationToken token
    )
    {
        var caller = Caller.ServiceAccount("kube-system", account);
        var draft = Decode(
            new WriteRequest(caller, Origin.Controller, each => each.Add(new Create(planned))) { DryRun = dryRun },
            store.Current,
            isRepeat: false
        );
        try
        {
            var decision = await AdmitAsync(
                draft,
                () => AdmissionChain.AdmitPlanned(draft, _admission, planned),
                token
            );
            if (decision is { Problems: [], Steps: [{ Resource: { } admitted }] })
                return (admitted, null);
            var problems = string.Join(
                "; ",
                decision.Problems.Select(each => FieldError.Invalid(each.Path, each.Message.Text))
            );
            return (
                planned,
                $"{draft.Registry.FindByStorageName(planned.Key.Kind)?.GroupResource} \"{planned.Name}\" is forbidden: {problems}"
            );
        }
        catch (ApiException denial)
        {
            return (planned, DynamicAdmissionChain.ReasonOf(denial));
        }
    }

    /// <summary>Admits an authorized exec, attach, port-forward or proxy request.</summary>
    /// <returns>Warnings for the client.</returns>
    /// <exception cref="ApiException">A webhook or a policy denies it.</exception>
    public async Task<IEnumerable<string>> AdmitConnectAsync(
        Caller caller,
        ConnectRequest connect,
        CancellationToken token
    )
    {
        var request = new ConnectAdmission(store.Current, Registry, caller, connect);
        if (dynamic is not null)
            await dynamic.AdmitAsync(request, token);
        return request.Warnings;
    }

    async Task<Attempt> TryAsync(WriteRequest request, Basis basis, int attempt, CancellationToken token)
    {
        var state = basis.State;
        var earlier = EarlierResult(state, request.RequestId);
        var decision = await DecideAsync(request, state, isRepeat: earlier is not null, token);
        if (earlier is not null)
            return new(new(state, decision, earlier.Revision, StoredIn(state, decision)));

        var command = new Command(CommandId(request.RequestId, attempt), clock.GetUtcNow(), request.Caller.Author)
        {
            Operations = [.. request.Preconditions, .. decision.Operations],
        };
        var result =
            request.DryRun ? StateMachine.Apply(state, command).Result
            : IsEmpty(command) ? new Applied(state.Revision, [])
            : await basis.WriteAsync(command, token);
        if (result is Applied applied)
            return new(new(state, decision, applied.Revision, await StoredAsync(decision, applied, token)));
        return attempt < MaxAttempts && Contested(request, state, decision, result) is { } key
            ? new(null, key, decision.Steps.Any(step => step.WasReviewed))
            : throw new NotAppliedException(result);
    }

    async ValueTask<Decision> DecideAsync(
        WriteRequest request,
        ClusterState state,
        bool isRepeat,
        CancellationToken token
    )
    {
        var decision = versions is null
            ? (await OnceAsync()).Decision
            : await versions.AroundAsync(state, OnceAsync, token);
        return decision.Problems.Count == 0 || isRepeat
            ? decision
            : throw new RejectedException(decision.Problems) { Steps = decision.Steps };

        async Task<(Draft Draft, Decision Decision)> OnceAsync()
        {
            var draft = Decode(request, state, isRepeat);
            return (draft, await AdmitAsync(draft, () => AdmissionChain.Admit(draft, _admission), token));
        }
    }

    async ValueTask<Decision> AdmitAsync(Draft draft, Func<Decision> builtIn, CancellationToken token) =>
        dynamic is not null && !draft.IsRepeat && Configurations.AnyIn(draft.State)
            ? await dynamic.AdmitAsync(draft, _admission, builtIn, token)
            : builtIn();

    Draft Decode(WriteRequest request, ClusterState state, bool isRepeat)
    {
        var draft = new Draft(state, Registry, request.Origin, clock.GetUtcNow())
        {
            IsRepeat = isRepeat,
            Caller = request.Caller,
            Access = request.Access,
            DryRun = request.DryRun,
            Kind = request.Kind,
            Options = request.Options,
            Warn = request.Warn,
        };
        request.Decode(draft);
        if (request is { Access: null, Origin: not Origin.Controller })
            StepAuthorization.Require(draft);
        return draft;
    }

    static bool IsEmpty(Command command) => command is { Operations.Count: 0, Fence: null };

    async Task<IReadOnlyList<Resource?>> StoredAsync(Decision decision, Applied applied, CancellationToken token)
    {
        // The store repeated the command after a lost response, or this server lags.
        if (applied.Resources.Count == 0 && decision.Operations.Any(HasResult))
        {
            try
            {
                return StoredIn(await store.ReadAsync(token), decision);
            }
            catch (NoLeaderException lost)
            {
                throw new OutcomeUnknownException("it was committed, but its result can't be read here.", lost);
            }
        }

        List<Resource?> stored = [];
        var next = 0;
        foreach (var step in decision.Steps)
        {
            next += step.Before.Count(HasResult);
            stored.Add(step.Operation is { } own && HasResult(own) ? applied.Resources[next++] : step.Resource);
            next += step.Dependents.Count;
        }

        return stored;
    }

    static bool HasResult(Operation operation) => operation is not (Expect or ClaimLeadership);

    static List<Resource?> StoredIn(ClusterState state, Decision decision) =>
        [.. decision.Steps.Select(step => (step.Key is { } key ? state.Find(key) : null) ?? step.Resource)];

    /// <summary>The object that another writer changed meanwhile; null if deciding again would not help.</summary>
    static ResourceKey? Contested(WriteRequest request, ClusterState state, Decision decision, ApplyResult result) =>
        result switch
        {
            _ when request.DryRun => null,
            Conflict conflict
                when request.Preconditions.Any(each => each.Key == conflict.Key && each.Revision != conflict.Current) =>
                null,
            Conflict conflict => conflict.Key,
            AlreadyExists exists when state.Find(exists.Key) is null || IsGenerated(decision, exists.Key) => exists.Key,
            NotFound missing when state.Find(missing.Key) is not null && !IsOtherUid(state, decision, missing.Key) =>
                missing.Key,
            _ => null,
        };

    static bool IsGenerated(Decision decision, ResourceKey key) =>
        decision.Steps.Any(step => step.Resource is { Metadata.GenerateName: not null } named && named.Key == key);

    static bool IsOtherUid(ClusterState state, Decision decision, ResourceKey key) =>
        decision.Operations.Any(each =>
            each is Delete { Uid: { } uid } delete && delete.Key == key && state.Find(key)?.Metadata.Uid != uid
        );

    static Applied? EarlierResult(ClusterState state, string requestId)
    {
        for (var attempt = 1; requestId.Length > 0 && attempt <= MaxAttempts; attempt++)
        {
            if (state.Answers.Of(CommandId(requestId, attempt)) is Applied applied)
                return applied;
        }

        return null;
    }

    // Each attempt is a command of its own: the store remembers that the one before ended in a conflict.
    static string CommandId(string requestId, int attempt) =>
        requestId.Length == 0 ? Guid.NewGuid().ToString("N")
        : attempt == 1 ? requestId
        : $"{requestId}/{attempt}";

    /// <param name="Outcome">Null if another writer was faster with the contested object.</param>
    sealed record Attempt(WriteOutcome? Outcome, ResourceKey Contested = default, bool WasReviewed = false);
}
