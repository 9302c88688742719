using Orchestrator.Model.Storage;
using Orchestrator.NodeAgent.Volumes.Sized;

namespace Orchestrator.NodeAgent.Volumes.Replication;

/// <summary>Measures <see cref="ReplicaSupport"/>. Each new value is a write to the store, so small changes are ignored.</summary>
sealed class ReplicaSupportProbe(VolumeDirectories directories)
{
    const int ToleranceDivisor = 8;
    const long MinToleranceBytes = 256L << 20;

    long? _reported;

    public ReplicaSupport Read()
    {
        if (SizedImage.WhyNoReplicas() is { } problem)
            return new(0, problem);
        var free = Math.Max(0, directories.FreeBytes());
        if (_reported is not { } last || Math.Abs(free - last) > Math.Max(MinToleranceBytes, last / ToleranceDivisor))
            _reported = last = free;
        return new(last);
    }
}
