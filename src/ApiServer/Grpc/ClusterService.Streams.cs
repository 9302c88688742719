using Google.Protobuf;
using Grpc.Core;
using Orchestrator.ApiServer.DynamicAdmission;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.Contracts;
using Orchestrator.Model.Pods;

namespace Orchestrator.ApiServer.Grpc;

/// <summary>The verbs with bytes both ways, between a user and a pod.</summary>
public sealed partial class ClusterService
{
    /// <summary>How long an asker may take to end its side of a connection that a pod has ended.</summary>
    static readonly TimeSpan Goodbye = TimeSpan.FromSeconds(2);

    public override async Task Exec(IAsyncStreamReader<ExecRequest> requestStream, IServerStreamWriter<ExecReply> responseStream, ServerCallContext context)
    {
        var token = context.CancellationToken;
        await context.WriteResponseHeadersAsync([]);
        if (!await requestStream.MoveNext(token) || requestStream.Current.Start is not { } start)
            throw RpcErrors.Invalid("the first message must name the pod and the command");
        if (start.Operation is not null) start.Command.Remove(ExecStart.OperationMarker);
        if (start.Operation is not null && start.Attach) throw RpcErrors.Invalid("attach does not take an operation");
        if (start.Command.Count == 0 && !start.Attach) throw RpcErrors.Invalid("a command is required");
        if (start.Command.Count > 0 && start.Attach) throw RpcErrors.Invalid("attach does not take a command");
        context.User().Audit?.Annotate("orchestrator/command", string.Join(' ', start.Command));
        AuthorizeStream(context, "create", KeyOf(Pod.KindName, start.Namespace, start.Pod), start.Attach ? "attach" : "exec");
        var (pod, node) = await PlacedAsync(start.Namespace, start.Pod, "commands can't run in it", token);
        start.Namespace = pod.Namespace;
        start.Container = ContainerOf(pod, start.Container);
        await AdmitAsync(context, ConnectRequest.Exec(start));
        if (start.Operation is not null) await AuthorizeOperationAsync(context, pod, start);
        await using var call = await calls.StartAsync(node, new Call { Exec = start, OperationAuthorized = true }, token);
        await CarryAsync(call, requestStream, request => request.ToByteString(), data => responseStream.WriteAsync(ExecReply.Parser.ParseFrom(data), token), token);
    }

    /// <summary>Acting as root in a pod is for those who could create that pod with root as its user.</summary>
    async Task AuthorizeOperationAsync(ServerCallContext context, Pod pod, ExecStart start)
    {
        var audited = start.Operation.Clone();
        audited.Process?.Environment.Clear();
        context.User().Audit?.Annotate("orchestrator/operation", audited.ToString());
        if (!start.NeedsRoot) return;
        AuthorizeStream(context, "create", pod.Key with { Name = "" }, "");
        var state = await RpcErrors.Translated(() => store.ReadAsync(context.CancellationToken));
        var asRoot = pod with { Spec = pod.Spec with { SecurityContext = (pod.Spec.SecurityContext ?? new()) with { RunAsUser = 0 } } };
        if (new PodSecurity.PodSecurityAdmission().RejectControllerPod(state, asRoot) is { } violation)
            throw new RpcException(new Status(StatusCode.PermissionDenied, $"acting as another user in {pod.Key} {violation}"));
    }

    public override async Task Forward(IAsyncStreamReader<ForwardRequest> requestStream, IServerStreamWriter<ForwardReply> responseStream, ServerCallContext context)
    {
        var token = context.CancellationToken;
        await context.WriteResponseHeadersAsync([]);
        if (!await requestStream.MoveNext(token) || requestStream.Current.Start is not { } start)
            throw RpcErrors.Invalid("the first message must name the pod and the port");
        AuthorizeStream(context, "create", KeyOf(Pod.KindName, start.Namespace, start.Pod), "portforward");
        var (pod, node) = await PlacedAsync(start.Namespace, start.Pod, "its ports can't be forwarded", token);
        start.Namespace = pod.Namespace;
        await AdmitAsync(context, ConnectRequest.Forward(pod.Namespace, pod.Name, [(int)start.Port]));
        await using var call = await calls.StartAsync(node, new Call { Forward = start }, token);
        await CarryAsync(call, requestStream, request => request.Data, data => responseStream.WriteAsync(new ForwardReply { Data = data }, token), token,
            goodbye: () => responseStream.WriteAsync(new ForwardReply { Over = true }, token));
    }

    /// <summary>Both ways until the node ends the call; the user's end of input is passed on, and the answer goes on after it.</summary>
    /// <param name="goodbye">
    /// Tells the user that the node has ended the call. A request that is still open when its answer is over is listened to for some seconds more, and two hundred of them on a
    /// connection count as a flood.
    /// </param>
    static Task CarryAsync<T>(
        NodeCall call, IAsyncStreamReader<T> from, Func<T, ByteString> frame, Func<ByteString, Task> answer, CancellationToken token, Func<Task>? goodbye = null)
    {
        return call.RelayAsync(SendAsync, answer, token, goodbye is null ? null : async sending =>
        {
            await goodbye();
            await sending.WaitAsync(Goodbye, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // one that stays is cancelled
        });

        async Task SendAsync(CancellationToken over)
        {
            while (await from.MoveNext(over)) await call.WriteAsync(frame(from.Current), over);
            await call.FinishAsync(over);
        }
    }

    /// <exception cref="RpcException">There is no such pod, or it is on no node.</exception>
    async Task<(Pod Pod, string Node)> PlacedAsync(string @namespace, string name, string consequence, CancellationToken token)
    {
        var key = KeyOf(Pod.KindName, @namespace, name);
        var state = await RpcErrors.Translated(() => store.ReadAsync(token));
        var pod = state.Find(key) as Pod ?? throw RpcErrors.NotFound(key);
        return (pod, pod.Spec.NodeName ?? throw new RpcException(new Status(StatusCode.FailedPrecondition, $"{key} is not scheduled yet: {consequence}")));
    }

    /// <exception cref="RpcException">The pod has no such container, or several and none was named.</exception>
    static string ContainerOf(Pod pod, string asked)
    {
        var containers = pod.Spec.AllContainers().Select(container => container.Name).ToList();
        if (asked.Length == 0 && pod.Spec.Containers.Count > 1)
            throw RpcErrors.Invalid($"{pod.Key} has several containers; choose one of {string.Join(", ", containers)}");
        if (asked.Length > 0 && !containers.Contains(asked))
            throw RpcErrors.Invalid($"{pod.Key} has no container {asked}; it has {string.Join(", ", containers)}");
        return asked.Length > 0 ? asked : pod.Spec.Containers[0].Name;
    }
}
