using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Controllers;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Reconcile.Volumes;
using Orchestrator.Scheduler;
using Orchestrator.Testing;
using Orchestrator.Volumes;

namespace Orchestrator.ControlPlane.Tests.Volumes;

/// <summary>
/// The volume controller, the state machine, the scheduler and two agents, around a database with two claims on n1. The
/// database commits a row to both at every step of the others, and checks all its rows whenever it starts.
/// </summary>
sealed partial class VolumeWorld : INodeGateway, IAsyncDisposable
{
    public static readonly string[] ClaimNames = ["data", "wal"];

    readonly Lock _lock = new();
    readonly List<Task> _leaders = [];
    readonly List<string> _violations = [];
    CancellationTokenSource _leadership = new();
    TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    volatile ClusterState _state = ClusterState.Empty;

    /// <param name="targetEviction">The eviction threshold of n2, which decides how much space it has.</param>
    /// <param name="onDisk">For the images of replicated volumes, which are too large for memory.</param>
    public VolumeWorld(string targetEviction = "", bool onDisk = false)
    {
        // In memory, a flush does not wait for the writes of other tests.
        Root = Directory
            .CreateDirectory($"{(onDisk ? Path.GetTempPath() : "/dev/shm/")}volume-test-{Guid.NewGuid():N}")
            .FullName;
        Agents = ((string[])["n1", "n2"]).ToDictionary(
            name => name,
            name => new InProcessAgent(
                Path.Combine(Root, name),
                () => _state.PodsOn(name),
                name == "n2" ? targetEviction : ""
            )
        );
        Put("{'apiVersion':'v1','kind':'Namespace','metadata':{'name':'shop'}}");
        foreach (var name in Agents.Keys)
            Put(
                $"{{'apiVersion':'v1','kind':'Node','metadata':{{'name':'{name}','labels':{{'kubernetes.io/hostname':'{name}'}}}},"
                    + "'status':{'allocatable':{'cpu':'2','memory':'1Gi','pods':'10'},'conditions':[{'type':'Ready','status':'True'}]}}"
            );
        foreach (var name in ClaimNames)
        {
            var claim = (PersistentVolumeClaim)Put(ClaimJson(name));
            var volume = ClaimReconciler.VolumeOf(_state, claim, "n1");
            Write(new Create(volume), new Update(claim.On(volume.Name, "n1")));
            Directory.CreateDirectory(PathOf(name));
            File.WriteAllText(Path.Combine(PathOf(name), "rows"), "");
        }

        lock (_lock)
            RunDatabase();
    }

    public string Root { get; }

    public IReadOnlyDictionary<string, InProcessAgent> Agents { get; }

    public ClusterState State => _state;

    /// <summary>Called at each write of the leader, before and after, and at each frame of an agent.</summary>
    public Action<string> OnStep { get; set; } = _ => { };

    /// <summary>What the database has committed; null if it does not check them, as across a restore.</summary>
    public string? Rows { get; set; } = "";

    public int Starts { get; private set; }

    public Pod? Database => _state.Find<Pod>(Pod.KindName, "shop", "db");

    public IEnumerable<PersistentVolume> Volumes => _state.All<PersistentVolume>(PersistentVolume.KindName);

    public static string ClaimJson(string name) =>
        $"{{'apiVersion':'v1','kind':'PersistentVolumeClaim','metadata':{{'name':'{name}','namespace':'shop'}},"
        + "'spec':{'accessModes':['ReadWriteOnce'],'resources':{'requests':{'storage':'1Mi'}}}}";

    public PersistentVolumeClaim Claim(string name) =>
        _state.Find<PersistentVolumeClaim>(PersistentVolumeClaim.KindName, "shop", name)!;

    public string PathOf(string claim) =>
        Agents[Claim(claim).NodeName()!].Directories.PathOf(Claim(claim).Spec.VolumeName!);

    /// <summary>Creates an object from JSON with single quotes.</summary>
    public Resource Put(string json)
    {
        var resource = ModelJson.DecodeResource(Encoding.UTF8.GetBytes(json.Replace('\'', '"')));
        Write(new Create(resource with { Metadata = resource.Metadata with { Uid = $"{Guid.NewGuid()}" } }));
        return _state.Find(resource.Key)!;
    }

    public ResourceKey Start(string kind, string spec) =>
        Put(
            $"{{'apiVersion':'storage.orchestrator/v1','kind':'{kind}','metadata':{{'name':'op-{_state.Revision}','namespace':'shop'}},'spec':{spec}}}"
        ).Key;

    public ApplyResult Write(params IReadOnlyList<Operation> operations)
    {
        lock (_lock)
        {
            var transition = StateMachine.Apply(
                _state,
                new Command($"{Guid.NewGuid()}", DateTimeOffset.UtcNow, "test") { Operations = operations }
            );
            _state = transition.Next;
            Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
            return transition.Result;
        }
    }

    /// <summary>Starts a leader. The one before it is fenced at once, and learns of that later.</summary>
    public void Elect()
    {
        lock (_lock)
        {
            _ = _leadership.CancelAsync();
            var token = (_leadership = new()).Token;
            VolumeCluster cluster = new(
                () => _state,
                (operations, _) => Task.FromResult(LeaderWrite(operations, token)),
                ChangeAsync,
                this,
                new HurriedClock(_isReplicated ? 50 : 1000)
            );
            if (_isReplicated)
                StartReplication(cluster, token);
            _leaders.Add(
                Task.Run(
                    () => new VolumeController(cluster, NullLogger.Instance).RunAsync(token),
                    CancellationToken.None
                )
            );
        }
    }

    public Task<NodeCall> StartAsync(string node, Call call, CancellationToken token) =>
        Task.FromResult(Agents[node].Start(call.Volume, step => Step($"{node}: {step}")));

    /// <summary>Waits until the operation has ended and its leftovers are deleted, and checks the database's rows.</summary>
    /// <returns>Null if it was deleted.</returns>
    public async Task<VolumeOperationStatus?> SettleAsync(ResourceKey key)
    {
        await Eventually.HoldsAsync(
            async () =>
            {
                await ReclaimAsync(); // all the time, as in a cluster
                lock (_lock)
                {
                    RunDatabase();
                    return Status(key)?.IsFinished() != false
                        && (_isReplicated || Agents.Values.All(agent => agent.Idle.IsCompleted))
                        && Volumes.All(volume =>
                            VolumeHold.HolderOf(volume) is null
                            && (volume.IsStandby() || !VolumeChoice.IsReclaimed(volume))
                        );
                }
            },
            $"{key} to settle",
            () => $"{Status(key)}"
        );
        lock (_lock)
        {
            CheckRows();
            Assert.Empty(_violations);
        }

        return Status(key);
    }

    public VolumeOperationStatus? Status(ResourceKey key) => (_state.Find(key) as IVolumeOperation)?.Status;

    public async ValueTask DisposeAsync()
    {
        await StopLeaderAsync();
        foreach (var agent in Agents.Values)
            agent.Dispose();
        Directory.Delete(Root, recursive: true);
    }

    ApplyResult LeaderWrite(IReadOnlyList<Operation> operations, CancellationToken leadership)
    {
        var what = operations
            .OfType<UpdateStatus>()
            .Select(each => each.Resource)
            .OfType<IVolumeOperation>()
            .FirstOrDefault()
            ?.Status.Phase;
        Step($"leader: before {what}");
        ApplyResult result;
        lock (_lock)
            result = leadership.IsCancellationRequested ? new Fenced("another server leads") : Write(operations);
        Step($"leader: after {what}");
        leadership.ThrowIfCancellationRequested();
        return result;
    }

    void Step(string name)
    {
        lock (_lock)
        {
            RunDatabase();
            OnStep(name);
        }
    }

    void RunDatabase()
    {
        if (Database is { } pod && pod.IsBeingDeleted())
        {
            Commit("clean shutdown");
            Write(new Delete(pod.Key, GraceSeconds: 0));
        }

        var claims = string.Join(
            ',',
            ClaimNames.Select(name => $"{{'name':'{name}','persistentVolumeClaim':{{'claimName':'{name}'}}}}")
        );
        pod = Database
            ?? (Pod)Put(
                "{'apiVersion':'v1','kind':'Pod','metadata':{'name':'db','namespace':'shop','ownerReferences':"
                    + "[{'apiVersion':'apps/v1','kind':'StatefulSet','name':'db','uid':'set','controller':true}]},"
                    + $"'spec':{{'containers':[{{'name':'db','image':'db','resources':{{'requests':{{'cpu':'1'}}}}}}],'volumes':[{claims}]}}}}"
            );
        if (pod.Spec.NodeName is not null)
            Commit($"row {_state.Revision}");
        else if (Placement.Decide(_state, [pod]) is [Placed { Node: var node }])
        {
            Write(new Bind(pod.Key, pod.Metadata.Uid!, node));
            Starts++;
            CheckRows();
        }
    }

    void Commit(string row)
    {
        if (Rows is null)
            return;
        Rows += $"{row}\n";
        foreach (var claim in ClaimNames)
        {
            if (Claim(claim).NodeName() != Database?.Spec.NodeName)
                _violations.Add($"the database runs on {Database?.Spec.NodeName}, away from claim {claim}");
            File.AppendAllText(Path.Combine(PathOf(claim), "rows"), $"{row}\n");
        }
    }

    void CheckRows() =>
        _violations.AddRange(
            from claim in ClaimNames
            let file = Path.Combine(PathOf(claim), "rows")
            where Rows is not null && (!File.Exists(file) || File.ReadAllText(file) != Rows)
            select $"{file} lacks committed rows"
        );

    async Task ReclaimAsync()
    {
        Write(ClaimReconciler.Phases(_state).Operations);
        foreach (var (volume, node) in Reclaim.Due(_state))
        {
            try
            {
                await Agents[node!].DiscardAsync(ReclaimLoop.RequestFor(volume));
                Write(new Expect(volume.Key, volume.Metadata.Revision()), new Delete(volume.Key));
            }
            catch (IOException busy) when (busy.Message.Contains("is being written", StringComparison.Ordinal))
            {
                // It is still due the next time.
            }
        }
    }

    async Task ChangeAsync(long after, Func<Change, bool> concerns, TimeSpan timeout, CancellationToken token)
    {
        var changed = _changed.Task;
        if (_state.Revision == after)
            await changed.WaitAsync(timeout, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        token.ThrowIfCancellationRequested();
        await Task.Yield();
    }

    /// <summary>Retries come at once.</summary>
    sealed class HurriedClock(int speed) : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, dueTime > TimeSpan.Zero ? dueTime / speed : dueTime, period);
    }
}
