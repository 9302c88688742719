using System.Net;
using System.Net.Sockets;
using Orchestrator.ControlPlane.Peering;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>The machine of a node whose lease is running out. The knocks begin before its end, so that a dead one is not waited for after it.</summary>
sealed class SilentMachine(IPEndPoint address, TimeProvider clock, CancellationToken token)
{
    /// <summary>How long a knock waits for its answer, and the least time from one to the next.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    Task<SocketError> _newest = Knock.AtAsync(address, Patience, token);
    Task<SocketError>? _ended;
    long _knocked = clock.GetTimestamp();

    /// <summary>Knocks again, if that is due.</summary>
    public void KnockAgain()
    {
        if (!_newest.IsCompleted) return;
        _ended = _newest;
        if (clock.GetElapsedTime(_knocked) >= Patience) (_newest, _knocked) = (Knock.AtAsync(address, Patience, token), clock.GetTimestamp());
    }

    /// <summary>By the last knock that has ended; only the first is waited for.</summary>
    public async Task<bool> AnswersAsync() => (await (_ended ?? _newest)).IsAnswer();
}
