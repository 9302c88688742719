using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Uplink;
using Orchestrator.NodeAgent.Volumes;
using Orchestrator.NodeAgent.Volumes.Backups;
using Orchestrator.NodeAgent.Volumes.Moves;
using Orchestrator.NodeAgent.Volumes.Replication;

namespace Orchestrator.NodeAgent;

sealed class StorageNode : NodeModule
{
    public override void AddTo(AgentParts agent, AgentHooks hooks)
    {
        var (volumes, runtime, time) = (agent.Volumes, agent.Runtime, agent.Time);
        ClaimUsers users = new(() => agent.Pods.All().Select(runner => (runner.Pod, runner.Facts)), time);
        var scratch = Path.Combine(agent.Options.RunDirectory, "restic");
        VolumeBackups backups = new(
            volumes,
            users,
            runtime,
            scratch,
            GC.GetGCMemoryInfo().TotalAvailableMemoryBytes,
            time
        );
        ReplicaCalls replicas = new(volumes, agent.Guard.Ledger, users, runtime, time);
        VolumeCalls calls = new(volumes, agent.Guard, new VolumeTransfer(volumes, users, time), backups, replicas);
        BindMountBackups mounts = new(backups, volumes, users, runtime, scratch, time);
        hooks.Calls[Call.RequestOneofCase.Volume] = (asker, call, cancel) =>
            calls.ServeAsync(call.Volume, ChannelOf(asker, cancel), cancel);
        hooks.Calls[Call.RequestOneofCase.BindMount] = (asker, call, cancel) =>
            mounts.ServeAsync(call.BindMount, ChannelOf(asker, cancel), cancel);
        hooks.Loops["snapshot space"] = replicas.GuardSpaceAsync;
    }

    static VolumeChannel ChannelOf(Asker asker, CancellationToken cancel) =>
        new(data => asker.SendAsync(new Frame { Data = data }, cancel), asker.ReceiveAsync(cancel));
}
