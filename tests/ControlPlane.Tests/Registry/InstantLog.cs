using System.Net;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Tests.Registry;

/// <summary>Stands in for Raft: every member takes itself for the leader, and all apply each entry at once.</summary>
sealed class InstantLog(
    IPEndPoint self,
    IReadOnlyList<IPEndPoint> members,
    List<IReplicatedState> states,
    List<int> entries
) : IStateLog
{
    public IPEndPoint Self => self;
    public IReadOnlyList<IPEndPoint> Members => members;
    public IPEndPoint? Leader => self;
    public long Term => 1;
    public long AppliedIndex => entries.Count;
    public Task<Exception> Failed { get; } = new TaskCompletionSource<Exception>().Task;

    public static async Task<List<ClusterStore>> OpenStoresAsync(IReadOnlyList<string> directories)
    {
        List<IPEndPoint> members = [.. directories.Select((_, index) => new IPEndPoint(IPAddress.Loopback, index + 1))];
        (List<IReplicatedState> states, List<int> entries, List<ClusterStore> stores) = ([], [], []);
        foreach (var (member, directory) in members.Zip(directories))
        {
            StoreOptions options = new(directory, member, [new(member, new Uri("http://127.0.0.1:1"))])
            {
                OperationTimeout = TimeSpan.FromMinutes(1),
                HistoryAge = TimeSpan.FromDays(7),
            };
            stores.Add(
                await ClusterStore.OpenAsync(
                    options,
                    _ => throw new InvalidOperationException("nothing is forwarded"),
                    TimeProvider.System,
                    () => $"{Guid.NewGuid()}",
                    state =>
                    {
                        states.Add(state);
                        return Task.FromResult<IStateLog>(new InstantLog(member, members, states, entries));
                    }
                )
            );
        }

        return stores;
    }

    public Task<object?> ProposeAsync(ReadOnlyMemory<byte> entry, object? meaning, long? term, CancellationToken token)
    {
        lock (entries)
        {
            entries.Add(entry.Length);
            var results = states
                .Select(
                    (state, index) => state.Apply(entry.Span, entries.Count, index == self.Port - 1 ? meaning : null)
                )
                .ToList();
            return Task.FromResult(results[self.Port - 1]);
        }
    }

    public Task<long> ReadIndexAsync(CancellationToken token)
    {
        lock (entries)
            return Task.FromResult(AppliedIndex);
    }

    public Task<IPEndPoint> WaitForLeaderAsync(CancellationToken token) => Task.FromResult(self);

    public Task WaitForOtherLeaderAsync(IPEndPoint leader, CancellationToken token) =>
        Task.Delay(Timeout.Infinite, token);

    public Task<Leadership> WaitForLeadershipAsync(CancellationToken token) =>
        Task.FromResult(new Leadership(1, CancellationToken.None));

    public Task WaitForAppliedAsync(long index, CancellationToken token) => Task.CompletedTask;

    public Task AddMemberAsync(IPEndPoint member, CancellationToken token) => throw new NotSupportedException();

    public Task RemoveMemberAsync(IPEndPoint member, CancellationToken token) => throw new NotSupportedException();

    public Task StepDownAsync(CancellationToken token) => throw new NotSupportedException();

    public void WantSnapshot() => throw new NotSupportedException();

    public SnapshotOnDisk? OpenSnapshot() => null;

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
