namespace Orchestrator.ControlPlane.Network;

/// <summary>
/// A node or an ingress that is fed by this server, and how far it is. It has applied a revision when it has acknowledged the last thing it was sent
/// and that was up to the revision, or nothing in between concerned it.
/// </summary>
sealed class Follower(Followers all, string name, bool isIngress) : IDisposable
{
    long _sent;
    long _seen;
    long _acknowledged = -1;

    /// <summary>The name in its certificate: the same for the node and the ingress of one daemon.</summary>
    public string Name => name;

    public bool IsIngress => isIngress;

    /// <summary>Everything up to this revision is applied.</summary>
    public long Applied
    {
        get
        {
            lock (all) return _acknowledged >= _sent ? _seen : Math.Max(0, _acknowledged);
        }
    }

    /// <summary>The last revision that it has acknowledged, if it was sent a later one.</summary>
    public long? BehindAt
    {
        get
        {
            lock (all) return _acknowledged < _sent ? _acknowledged : null;
        }
    }

    /// <summary>What concerns it up to this revision is being sent.</summary>
    public void Sending(long revision) => Note(ref _sent, revision);

    /// <summary>Everything up to this revision was looked at, and what concerns it was sent.</summary>
    public void Seen(long revision) => Note(ref _seen, revision);

    public void Acknowledged(long revision) => Note(ref _acknowledged, revision);

    void Note(ref long place, long revision)
    {
        lock (all) place = Math.Max(place, revision);
        all.Moved();
    }

    public void Dispose() => all.Remove(this);
}
