using System.Runtime.CompilerServices;
using Yarp.ReverseProxy.Model;

namespace Orchestrator.Ingress.Express;

/// <summary>The requests under way to a pod, of the lane and of the pipeline: by their number pods are chosen in both.</summary>
static class PodLoad
{
    const string Counter = "Yarp.ReverseProxy.Utilities.AtomicCounter, Yarp.ReverseProxy";

    /// <summary>Without it there is no lane: the public setter of the count would race with YARP's own increments.</summary>
    public static readonly PrivateMember Accessor = new("DestinationState.ConcurrencyCounter", "the express lane is off and cleartext requests use more CPU", static () =>
    {
        var pod = new DestinationState("probe");
        Begin(pod);
        End(pod);
    });

    public static void Begin(DestinationState pod) => Increment(CounterOf(pod));

    public static void End(DestinationState pod) => Decrement(CounterOf(pod));

    /// <summary>The less busy of two by chance.</summary>
    /// <returns>Null when there is no pod.</returns>
    public static DestinationState? Least(IReadOnlyList<DestinationState> pods)
    {
        if (pods.Count <= 1) return pods.Count == 0 ? null : pods[0];
        var (first, second) = (Random.Shared.Next(pods.Count), Random.Shared.Next(pods.Count - 1));
        var (one, other) = (pods[first], pods[second < first ? second : second + 1]); // never the same: one that hangs would be the less busy of itself
        return one.ConcurrentRequestCount <= other.ConcurrentRequestCount ? one : other;
    }

    // Not public: the number itself may only be set.
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_ConcurrencyCounter")]
    [return: UnsafeAccessorType(Counter)]
    static extern object CounterOf(DestinationState pod);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "Increment")]
    static extern int Increment([UnsafeAccessorType(Counter)] object counter);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "Decrement")]
    static extern int Decrement([UnsafeAccessorType(Counter)] object counter);
}
