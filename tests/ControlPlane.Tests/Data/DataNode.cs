using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.NodeAgent.Contents;
using Orchestrator.NodeAgent.Journal;
using Orchestrator.NodeAgent.Volumes;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.Reconcile.Volumes;
using Orchestrator.Reconcile.Volumes.Inventory;

namespace Orchestrator.ControlPlane.Tests.Data;

/// <summary>The agent's real guard, ledger and trash on a real directory. A pod is a writer of one file.</summary>
sealed class DataNode
{
    public const string FileName = "rows";

    readonly ContentStore _contents;
    readonly VolumeStore _store;
    readonly VolumeDiscard _discard;
    List<Resource> _told = [];

    public DataNode(string name, string directory, TimeProvider clock, TimeSpan trash)
    {
        Name = name;
        _store = new(Path.Combine(directory, "volumes"), Path.Combine(directory, "claims"));
        _contents = new(new PodJournal(Path.Combine(directory, "pods")));
        Guard = new(Path.Combine(directory, "used"), _store, _contents, NullLogger.Instance)
        {
            Ledger = new(_store.Directories, trash, clock, NullLogger.Instance) { Replication = () => Support },
        };
        _discard = new(() => Running.Values.Select(each => each.Pod), _contents, _store, Guard);
    }

    public string Name { get; }

    public bool IsUp { get; set; }

    /// <summary>When it last lost its network while its pods ran.</summary>
    public DateTimeOffset CutAt { get; set; }

    public ReplicaSupport Support { get; set; } = new(1L << 40);

    public Watermark? Watermark { get; set; }

    public VolumeGuard Guard { get; }

    public VolumeDirectories Directories => _store.Directories;

    /// <summary>By uid, with the file that each writes.</summary>
    public SortedDictionary<string, (Pod Pod, string File)> Running { get; } = new(StringComparer.Ordinal);

    /// <summary>Why pods could not be set up, by uid.</summary>
    public Dictionary<string, string> Waiting { get; } = [];

    /// <summary>The inventory that the cluster has last been sent.</summary>
    public string Reported { get; private set; } = "";

    /// <summary>Also those in the trash.</summary>
    public IEnumerable<string> Files =>
        Directory.EnumerateFiles(Directories.Root, FileName, SearchOption.AllDirectories);

    public string FileOf(string volume) => Path.Combine(Directories.PathOf(volume), FileName);

    public NodeInventory Report() => NodeInventory.Parse(Reported = Guard.Ledger.Latest);

    public void Tell(ClusterState state)
    {
        List<Resource> contents =
        [
            .. new ClaimVerdicts(Name).Contents(
                state,
                state.PodsOn(Name).SelectMany(pod => pod.Contents(state)).Distinct()
            ),
        ];
        if (!contents.SequenceEqual(_told, ReferenceEqualityComparer.Instance))
            _contents.Set([.. (_told = contents).Select(WithoutImage)]);
    }

    public void StopFencedPods()
    {
        foreach (var (uid, (pod, _)) in Running.ToList())
        {
            if (Fencing.RunsAtMostOnce(pod) && Fencing.CanMove(pod))
                Running.Remove(uid);
        }
    }

    // Without a capacity it is a plain directory, which needs no loop device.
    static Resource WithoutImage(Resource resource) =>
        resource is PersistentVolume volume && volume.IsReplicated()
            ? volume with
            {
                Spec = volume.Spec with { Capacity = new Dictionary<string, Model.Values.Quantity>() },
            }
            : resource;

    /// <returns>Its file, or null if it has to wait.</returns>
    public string? TryStart(Pod pod)
    {
        try
        {
            Guard.PrepareAsync(pod, wasSetUp: false).GetAwaiter().GetResult(); // plain volumes never wait
        }
        catch (MissingContentException missing)
        {
            Waiting[pod.Metadata.Uid!] = missing.Message;
            return null;
        }

        var file = Path.Combine(
            Directory.CreateDirectory(_store.ClaimsOf(pod, _contents).Single().Path).FullName,
            FileName
        );
        File.AppendAllText(file, "");
        Guard.Record(pod);
        Running[pod.Metadata.Uid!] = (pod, file);
        return file;
    }

    /// <returns>False if the agent rejects it.</returns>
    public bool Serve(Call call)
    {
        try
        {
            if (call.IdentifyVolumes is { } identities)
                Guard.Ledger.Identify(identities);
            else
                _discard.Serve(call.DiscardVolume);
            return true;
        }
        catch (InvalidOperationException rejected)
            when (rejected.Message.StartsWith("volume ", StringComparison.Ordinal))
        {
            return false;
        }
    }
}
