using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Orchestrator.ApiServer;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.ControlPlane.Tests.Security;
using Orchestrator.ControlPlane.Tests.Store;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Oci;
using Orchestrator.Registry;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;
using Orchestrator.Testing;
using Orchestrator.Volumes.Backups;
using Orchestrator.Volumes.PartialRestore;

namespace Orchestrator.ControlPlane.Tests.Registry;

/// <summary>One server's registry in this process, behind the API port's real TLS and authorization.</summary>
sealed record RegistryServer(WebApplication App, ClusterStore Store, ServerInfo Info, string Directory)
{
    public T Get<T>()
        where T : notnull => App.Services.GetRequiredService<T>();

    public string PathOf(Digest digest) => Path.Combine(Directory, "blobs", "sha256", digest.Hex);
}

/// <summary>
/// Servers without nodes. Their clock stands still, and none catches up until a test starts its <see cref="BlobSync"/>.
/// </summary>
sealed class RegistryServers : IAsyncDisposable, INodeGateway, IClusterMetrics
{
    readonly List<IDisposable> _clients = [];
    readonly List<RegistryServer> _servers = [];
    readonly TestTrust _trust = new();

    RegistryServers()
    {
        Authority = new TestAuthority(Temp.Path);
        Admin = Authority.User("admin");
    }

    public TempDirectory Temp { get; } = new();

    public TestAuthority Authority { get; }

    public CredentialFiles Admin { get; }

    public FakeTimeProvider Clock { get; } = new(DateTimeOffset.UtcNow);

    public ConcurrentQueue<string> Audit { get; } = [];

    /// <summary>Adds another feature's services, by the server's name, and returns its endpoints.</summary>
    Func<string, IServiceCollection, Func<WebApplication, IEndpointConventionBuilder[]>>? Extension { get; init; }

    public RegistryServer this[int index] => _servers[index];

    public RegistryIndex Index => new(this[0].Store.Current);

    public static async Task<RegistryServers> StartAsync(
        int count = 1,
        Func<RegistryStorage, int, RegistryStorage>? storage = null,
        Func<string, IServiceCollection, Func<WebApplication, IEndpointConventionBuilder[]>>? extension = null
    )
    {
        var servers = new RegistryServers { Extension = extension };
        var stores = await InstantLog.OpenStoresAsync([
            .. Enumerable.Range(0, count).Select(index => servers.Temp[$"store{index}"]),
        ]);
        foreach (var (index, store) in stores.Index())
        {
            RegistryStorage plain = new(servers.Temp[$"registry{index}"]) { MinFreeBytes = 0 };
            await servers.AddAsync($"s{index}", store, storage?.Invoke(plain, index) ?? plain);
        }

        return servers;
    }

    /// <summary>With the administrator's certificate.</summary>
    public OciClient Client(int server = 0) => ClientAs(Admin, server);

    /// <param name="credentials">Null for no certificate.</param>
    public OciClient ClientAs(CredentialFiles? credentials, int server = 0) =>
        new(Owned(new HttpClient(Handler(credentials)) { BaseAddress = new(this[server].Info.Api) }));

    public GrpcChannel Channel(CredentialFiles? credentials = null) =>
        Owned(
            GrpcChannel.ForAddress(
                this[0].Info.Api,
                new()
                {
                    HttpHandler = Handler(credentials ?? Admin),
                    DisposeHttpClient = true,
                    MaxReceiveMessageSize = 64 << 20,
                }
            )
        );

    public ImageRegistry.ImageRegistryClient Grpc(CredentialFiles? credentials = null) => new(Channel(credentials));

    /// <summary>Writes past admission.</summary>
    public async Task WriteAsync(params Operation[] operations) =>
        Assert.IsType<Applied>(
            await this[0]
                .Store.WriteAsync(
                    new Command($"{Guid.NewGuid()}", Clock.GetUtcNow(), "test") { Operations = operations }
                )
        );

    /// <summary>Creates or replaces an object.</summary>
    public async Task<Resource> PutAsync(string json)
    {
        var resource = ModelJson.DecodeResource(Encoding.UTF8.GetBytes(json));
        await WriteAsync(
            this[0].Store.Current.Find(resource.Key) is null ? new Create(resource) : new Update(resource)
        );
        return resource;
    }

    /// <summary>Stands in for the agent of a node.</summary>
    public Func<string, NodeCall> Agent { get; set; } = _ => throw new NotSupportedException();

    public Task<NodeCall> StartAsync(string node, Call call, CancellationToken token) => Task.FromResult(Agent(node));

    public Task<MetricsReply> GatherAsync(CancellationToken token) => throw new NotSupportedException();

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        foreach (var server in _servers)
        {
            await server.Get<BlobSync>().StopAsync(default);
            await server.App.StopAsync();
            await server.App.DisposeAsync();
        }

        foreach (var server in _servers)
            await server.Store.DisposeAsync();
        Temp.Dispose();
    }

    async Task AddAsync(string name, ClusterStore store, RegistryStorage storage)
    {
        var gate = new Gate(Authority.Server(name), NullLoggerFactory.Instance);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration();
        builder.WebHost.ConfigureKestrel(kestrel =>
            kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(ApiTls.Options(gate)))
        );
        var services = builder.Services;
        services.AddRouting().AddGrpc(grpc => grpc.MaxReceiveMessageSize = 16 << 20);
        services
            .AddApiServer(new ApiServerOptions(name))
            .AddSingleton(store)
            .AddSingleton(storage)
            .AddSingleton(gate)
            .AddSingleton(gate.Credentials)
            .AddSingleton(new ControlPlaneOptions(name, new Uri("https://127.0.0.1:1")))
            .AddSingleton<TimeProvider>(Clock)
            .AddSingleton<AuditSink>(Audit.Enqueue)
            .AddSingleton<IAuthenticator, CertificateAuthenticator>()
            .AddSingleton<IClusterTrust>(_trust)
            .AddSingleton<INodeGateway>(this)
            .AddSingleton<IClusterMetrics>(this)
            .AddSingleton<ApiServer.Rest.FlowControl>()
            .AddSingleton<GrpcAuthorization>()
            .AddSingleton<StateBackups>()
            .AddPartialRestore()
            .AddRegistry()
            .Remove(services.Last(service => service.ServiceType == typeof(IHostedService)));
        var map = Extension?.Invoke(name, services);
        var app = builder.Build();
        app.UseRegistry();
        var authorization = app.Services.GetRequiredService<GrpcAuthorization>();
        void Protect(EndpointBuilder endpoint) => authorization.Protect(endpoint, ControlPlaneHosting.RuleFor);
        app.MapGrpcService<ClusterService>().Add(Protect);
        app.MapGrpcService<ImageRegistryService>().Add(Protect);
        app.MapGrpcService<Builds.BuildsService>().Add(Protect);
        app.MapGrpcService<BackupContentsService>().Add(Protect);
        foreach (var endpoint in map?.Invoke(app) ?? [])
            endpoint.Add(Protect);
        await app.StartAsync();
        var info = new ServerInfo(name, $"{store.Self}", app.Urls.Single(), "");
        _servers.Add(new(app, store, info, storage.Directory));
        await WriteAsync(new Create(info.ToRecord()));
    }

    SocketsHttpHandler Handler(CredentialFiles? credentials)
    {
        SocketsHttpHandler handler = new() { UseProxy = false };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, _, _) =>
            Admin.Current.IsServer(shown as System.Security.Cryptography.X509Certificates.X509Certificate2);
        credentials?.Secure(handler);
        return handler;
    }

    T Owned<T>(T client)
        where T : IDisposable
    {
        _clients.Add(client);
        return client;
    }
}
