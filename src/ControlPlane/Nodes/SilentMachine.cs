using System.Net;
using System.Net.Sockets;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>The machine of a node whose lease is running out. The knocks begin before its end, so that a dead one is not waited for after it.</summary>
sealed class SilentMachine(IPEndPoint address, CancellationToken token)
{
    /// <summary>How long a knock waits for its answer.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    Task<SocketError> _newest = Knock.AtAsync(address, Patience, token);
    Task<SocketError>? _ended;

    /// <summary>Knocks again, unless the last knock still waits.</summary>
    public void KnockAgain()
    {
        if (_newest.IsCompleted) (_ended, _newest) = (_newest, Knock.AtAsync(address, Patience, token));
    }

    /// <summary>By the last knock that has ended; only the first is waited for.</summary>
    public async Task<bool> AnswersAsync() => (await (_ended ?? _newest)).IsAnswer();
}
