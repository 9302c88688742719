using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Cli.Commands.Administration.Checking;
using Orchestrator.Cli.Commands.Nodes;
using Orchestrator.Cli.Commands.Nodes.Volumes;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Diagnosis.Outcomes;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Workloads;
using Orchestrator.Provisioning;

namespace Orchestrator.Cli.Commands.Administration.Hosts;

/// <summary>
/// Uses the admin credentials of a listed server, so the current context never decides which cluster is changed.
/// An API that can't be reached directly is reached through SSH.
/// </summary>
sealed class ClusterAdmin(Ssh ssh, string contextName, CancellationToken token) : IClusterAdmin, IDisposable
{
    const int TokenSeconds = 3600;

    static readonly TimeSpan TunnelTimeout = TimeSpan.FromSeconds(30);

    static readonly string[] Kinds =
    [
        Node.KindName,
        Pod.KindName,
        ReplicaSet.KindName,
        StatefulSet.KindName,
        PodDisruptionBudget.KindName,
        PersistentVolumeClaim.KindName,
        PersistentVolume.KindName,
    ];

    readonly PodImages _images = new();
    (ClusterConnection Cluster, Context Context)? _admin;
    string? _tunnelError;

    public static ResourceKey Reboots { get; } = new(ConfigMap.KindName, "kube-system", "orch-reboot");

    (ClusterConnection Cluster, Context Context) Admin =>
        _admin ?? throw new CliException("no server has admin credentials");

    ClusterConnection Cluster => Admin.Cluster;

    public IReadOnlyList<string>? ContextRoots() =>
        ConfigFile.Read().ByName.TryGetValue(contextName, out var context)
            ? SshHosts.DigestsOf(context.Roots ?? "")
            : null;

    public async Task ConnectAsync(IReadOnlyList<Host> servers)
    {
        var source = servers
            .OrderBy(host => host.Facts.Failure is not null)
            .ThenBy(host => host.Name, StringComparer.Ordinal)
            .First();
        var json = await ssh.RunAsync(source.Spec.Ssh, ["credentials", source.Facts.Config.DataDirectory]);
        try
        {
            var context = ConfigFile.Current(Contexts.Parse(json)) ?? throw new JsonException("it has no context");
            Dispose();
            _admin = (
                new([.. context.Servers.Select(SharedOptions.AddressOf)], SharedOptions.CredentialOf(context))
                {
                    Configure = handler => AddTunnel(handler, servers, source),
                },
                context
            );
        }
        catch (JsonException damage)
        {
            throw new CliException($"admin.json of {source.Name} is damaged: {damage.Message}");
        }
    }

    public async Task<ClusterFacts> ReadAsync()
    {
        try
        {
            var members = (
                await Cluster.MaintainAsync(client =>
                    client.ListMembersAsync(new(), cancellationToken: token).ResponseAsync
                )
            ).Members;
            var objects = await Task.WhenAll(
                Kinds.Select(kind => new Query("", "").FindAsync(Cluster, new Target(Target.KindOf(kind), null), token))
            );
            var statuses = await Task.WhenAll(members.Select(StatusAsync));
            var lags = await ServerLag.MeasureAsync(members, statuses, index => StatusAsync(members[index]), token);
            var servers = members.Select(
                (member, i) =>
                    new ServerFacts(
                        member.Name,
                        SharedOptions.AddressOf(member.Api.Length > 0 ? member.Api : member.Raft),
                        statuses[i]?.Version ?? member.Version
                    )
                    {
                        IsLeader = member.Role == MemberRole.Leader,
                        IsLearner = member.Role == MemberRole.Learner,
                        Failure =
                            statuses[i] is not { } status ? "unreachable"
                            : status.Failure.Length > 0 ? status.Failure
                            : lags[i] > 0 ? "catching up"
                            : null,
                    }
            );
            var state = ClusterState.Of(objects.SelectMany(each => each));
            return new([.. servers], state) { Images = await _images.ReadAsync(Cluster, state, token) };
        }
        catch (NoServerException failure)
        {
            // Without the advice on --server and contexts, which do not apply here.
            var tunnel = Interlocked.Exchange(ref _tunnelError, null) is { } reason
                ? $", also through ssh: {reason}"
                : "";
            throw new CliException(failure.Message.Split(';')[0] + tunnel);
        }
    }

    public async Task<string> CheckAsync() =>
        CheckCommand.ToText(CheckMatrix.Of(await CheckCommand.RunAsync(Cluster, token)));

    public void SaveContext(ClusterFacts cluster)
    {
        var file = ConfigFile.Read();
        var known = file.ByName.GetValueOrDefault(contextName);
        if (known is not null && SharedOptions.CredentialOf(known)?.Identity.Name != Cluster.User)
            throw new CliException(
                $"the context {contextName} has another user's credentials, and is not replaced; choose another `name`"
            );
        var context = Admin.Context with
        {
            Servers = [.. cluster.Servers.Select(each => each.Api.Authority).Order(StringComparer.Ordinal)],
            Namespace = known?.Namespace,
        };
        var updated = file with
        {
            ByName = new Dictionary<string, Context>(file.ByName) { [contextName] = context },
            CurrentContext = contextName,
        };
        if (updated.ToJson() != file.ToJson())
            ConfigFile.Write(updated);
    }

    public async Task<string> CreateTokenAsync(string role) =>
        (
            await Cluster.AskAccessAsync(client =>
                client
                    .CreateTokenAsync(
                        new()
                        {
                            Role = role,
                            TtlSeconds = TokenSeconds,
                            Once = true,
                        },
                        cancellationToken: token
                    )
                    .ResponseAsync
            )
        ).Token;

    public Task BackUpAsync(string path)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path) ?? ".");
        return BackupCommand.RunAsync(Cluster, path, new KeyFile(path + ".key"), includeImages: null, token);
    }

    public Task CordonAsync(string node, bool cordon) =>
        Cluster.PatchAsync<Node>(
            new(Node.KindName, "", node),
            (live, json) =>
            {
                if (
                    cordon
                        ? live.Spec.Unschedulable
                        : !live.Metadata.Annotations.ContainsKey(Node.RebootCordonAnnotation)
                )
                    return;
                json.At("spec").SetFlag("unschedulable", cordon);
                if (cordon)
                    json.At("metadata", "annotations")[Node.RebootCordonAnnotation] = "true";
                else
                    json.At("metadata", "annotations").Remove(Node.RebootCordonAnnotation);
            },
            token
        );

    public async Task SwitchVolumesAsync(string node, TimeSpan timeout)
    {
        var moves = await DrainedVolumes.PlanAsync(Cluster, node, "", force: false, copies: false, token);
        await moves.RunAsync(Cluster, timeout, token);
    }

    public Task EvictAsync(string node, IReadOnlyList<Pod> pods, TimeSpan timeout) =>
        new Drain(Cluster) { Patience = timeout }.EvictAsync(node, pods, token);

    public async Task<Dictionary<string, string>> ReadUnfinishedRebootsAsync()
    {
        try
        {
            return (await Cluster.ReadAsync(Reboots, token)).ToResource<ConfigMap>().Data.ToDictionary();
        }
        catch (RpcException none) when (none.StatusCode == StatusCode.NotFound)
        {
            return [];
        }
    }

    public Task SaveUnfinishedRebootsAsync(IReadOnlyDictionary<string, string> bootIds)
    {
        JsonObject map = new()
        {
            ["apiVersion"] = "v1",
            ["kind"] = Reboots.Kind,
            ["metadata"] = new JsonObject { ["name"] = Reboots.Name, ["namespace"] = Reboots.Namespace },
            ["data"] = new JsonObject(
                bootIds.Select(each => KeyValuePair.Create<string, JsonNode?>(each.Key, each.Value))
            ),
        };
        TransactRequest request = new()
        {
            RequestId = Guid.NewGuid().ToString("N"),
            Operations = { new TransactOperation { Put = ByteString.CopyFromUtf8(map.ToJsonString()) } },
        };
        return Cluster.AskAsync(client => client.TransactAsync(request, cancellationToken: token).ResponseAsync);
    }

    public void Dispose() => _admin?.Cluster.Dispose();

    async Task<ServerStatus?> StatusAsync(Member member)
    {
        try
        {
            return Uri.TryCreate(member.Api, UriKind.Absolute, out var api)
                ? await Cluster
                    .MaintenanceAt(api)
                    .StatusAsync(new(), deadline: DateTime.UtcNow + TunnelTimeout, cancellationToken: token)
                : null;
        }
        catch (RpcException) when (!token.IsCancellationRequested)
        {
            return null; // reported as unreachable
        }
    }

    void AddTunnel(SocketsHttpHandler handler, IReadOnlyList<Host> servers, Host fallback)
    {
        var direct = handler.ConnectCallback!; // GrpcHandler sets it
        handler.ConnectTimeout = handler.KeepAlivePingTimeout = TunnelTimeout; // a server that has just started is slow
        handler.ConnectCallback = async (context, cancel) =>
        {
            try
            {
                return await direct(context, cancel);
            }
            catch (SocketException)
            {
                var target = context.DnsEndPoint;
                var host = servers.FirstOrDefault(each => each.Facts.Addresses.Contains(target.Host)) ?? fallback;
                return ssh.Tunnel(host.Spec.Ssh, $"{target.Host}:{target.Port}", line => _tunnelError = line);
            }
        };
    }
}
