namespace Orchestrator.Load.Running;

/// <summary>A figure of the cluster itself after a run.</summary>
/// <param name="Most">What it may be; null when it is only told.</param>
public sealed record Finding(string Name, double Value, string Unit, double? Most = null)
{
    public bool IsMet => Most is null || Value <= Most;
}
