namespace Orchestrator.NodeAgent.Images;

/// <summary>How far one pull is. The downloads write it while the pod's status reads it.</summary>
sealed class PullProgress
{
    const double Mebibyte = 1 << 20;

    long _total = -1;
    long _received;

    /// <summary>The manifest is known, and so many bytes of its layers are missing.</summary>
    public void Begin(long totalBytes)
    {
        Volatile.Write(ref _received, 0);
        Volatile.Write(ref _total, totalBytes);
    }

    public void Received(int bytes) => Interlocked.Add(ref _received, bytes);

    public override string ToString() =>
        (Volatile.Read(ref _received), Volatile.Read(ref _total)) switch
        {
            (_, < 0) => "waiting for the registry",
            var (received, total) when received >= total => "unpacking",
            var (received, total) => $"{received / Mebibyte:0.0} of {total / Mebibyte:0.0} MiB downloaded",
        };
}
