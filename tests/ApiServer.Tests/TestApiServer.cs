using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Certificates;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.Tests.Streams;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.State;
using Orchestrator.Store;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests;

/// <summary>Our API server in this process, over a store without Raft. No controller runs.</summary>
sealed class TestApiServer : IAsyncDisposable
{
    public static readonly Lazy<X509Certificate2> Certificate = new(NewCertificate);

    readonly WebApplication _app;
    readonly ErrorLog _errors;
    readonly List<Task> _leading = [];
    readonly Lazy<DirectoryInfo> _cache = new(() => Directory.CreateTempSubdirectory("kubectl-"));

    TestApiServer(WebApplication app, ClusterStore store, ErrorLog errors)
    {
        (_app, Store, _errors) = (app, store, errors);
        Api = ClientAs("user");
    }

    public ClusterStore Store { get; }

    /// <summary>A client with all rights.</summary>
    public ApiClient Api { get; }

    public string Url => _app.Urls.Single();

    public RequestPipeline Pipeline => _app.Services.GetRequiredService<RequestPipeline>();

    public IServiceProvider Services => _app.Services;

    public FakeNode Node => _app.Services.GetRequiredService<FakeNode>();

    public ServedResources Resources => _app.Services.GetRequiredService<ServedResources>();

    public ClusterService Grpc => Services.GetRequiredService<ClusterService>();

    /// <param name="configure">Adds or replaces services, such as the gateway to nodes.</param>
    public static async Task<TestApiServer> StartAsync(
        int historyRevisions = 1000,
        Action<IServiceCollection>? configure = null
    )
    {
        var store = await ScriptedLog.OpenStoreAsync(historyRevisions);
        var errors = new ErrorLog();
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Logging.AddProvider(errors);
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration();
        builder.WebHost.ConfigureKestrel(kestrel =>
            kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(Certificate.Value))
        );
        builder
            .Services.AddSingleton(store)
            .AddSingleton(TimeProvider.System)
            .AddSingleton<IAuthenticator, TokenNamesPurpose>()
            .AddSingleton<IClusterTrust, TestTrust>()
            .AddSingleton<FakeNode>()
            .AddSingleton<INodeGateway>(services => services.GetRequiredService<FakeNode>())
            .AddSingleton<IClusterMetrics>(services => services.GetRequiredService<FakeNode>())
            .AddApiServer(new ApiServerOptions("s1", "0.0.0"))
            .AddCertificateApi();
        configure?.Invoke(builder.Services);
        var app = builder.Build();
        app.UseKubernetesApi();
        await app.StartAsync();
        var server = new TestApiServer(app, store, errors);
        await server.Api.CreateNamespaceAsync("default");
        return server;
    }

    /// <param name="purpose">Such as user or agent; null for no credential.</param>
    public ApiClient ClientAs(string? purpose, string program = "tests")
    {
        var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, _, _) => Certificate.Value.Equals(shown);
        var http = new HttpClient(handler) { BaseAddress = new Uri(Url) };
        http.DefaultRequestHeaders.Authorization = purpose is null ? null : new("Bearer", purpose);
        http.DefaultRequestHeaders.UserAgent.ParseAdd(program);
        return new ApiClient(http);
    }

    /// <summary>As <c>orch apply</c> of these JSON objects.</summary>
    public Task<WriteOutcome> OrchApplyAsync(params string[] objects) => OrchApplyAsync(dryRun: false, objects);

    public Task<WriteOutcome> OrchApplyAsync(bool dryRun, IEnumerable<string> objects) =>
        Pipeline.WriteAsync(
            new WriteRequest(new Caller("admin", [Caller.Administrators]), Origin.Orch, draft =>
                ManifestWrites.Apply(
                    draft,
                    [.. objects.Select(each => (ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(each))]
                )
            )
            {
                DryRun = dryRun,
            },
            CancellationToken.None
        );

    /// <summary>Writes as a controller or an agent would, past admission.</summary>
    public async Task WriteAsync(params Operation[] operations) =>
        Assert.IsType<Applied>(
            await Store.WriteAsync(
                new Command($"{Guid.NewGuid()}", DateTimeOffset.UtcNow, "test") { Operations = operations }
            )
        );

    public Task<ShellResult> KubectlAsync(params IReadOnlyList<string> arguments) =>
        Shell.TryAsync([.. KubectlCommand(), .. arguments]);

    public IReadOnlyList<string> KubectlCommand() =>
        [
            CondaPrograms.PathOf("kubectl"),
            $"--server={Url}",
            "--token=user",
            "--insecure-skip-tls-verify",
            $"--cache-dir={_cache.Value.FullName}",
        ];

    /// <summary>Runs these leader tasks until the server is disposed.</summary>
    public void Lead(params Type[] tasks) =>
        _leading.AddRange(
            Services
                .GetServices<ILeaderTask>()
                .Where(task => tasks.Contains(task.GetType()))
                .Select(task => task.RunAsync(new Fence(), _app.Lifetime.ApplicationStopping))
        );

    /// <summary>The store wraps the cancellation of a write, to say whether it may have been applied.</summary>
    public static async Task AssertCanceledAsync(Task task)
    {
        var failure = await Assert.ThrowsAnyAsync<Exception>(() => task);
        Assert.IsAssignableFrom<OperationCanceledException>(
            failure is OutcomeUnknownException or StoreBusyException ? failure.GetBaseException() : failure
        );
    }

    /// <summary>As a signal does.</summary>
    public void BeginStop() => _app.Lifetime.StopApplication();

    /// <summary>Fails if the server logged an error.</summary>
    public async ValueTask DisposeAsync()
    {
        Api.Dispose();
        await _app.StopAsync();
        foreach (var task in _leading)
            await AssertCanceledAsync(task);
        await _app.DisposeAsync();
        await Store.DisposeAsync();
        if (_cache.IsValueCreated)
            _cache.Value.Delete(recursive: true);
        Assert.True(_errors.Lines.IsEmpty, string.Join('\n', _errors.Lines.Take(3)));
    }

    static X509Certificate2 NewCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UtcNow.AddHours(-1),
            DateTimeOffset.UtcNow.AddDays(1)
        );
    }

    sealed class TokenNamesPurpose : IAuthenticator
    {
        public Caller? Authenticate(HttpContext request) =>
            Identity.PurposeOf(request.Request.Headers.Authorization.ToString().Split(' ')[^1]) is { } purpose
                ? Caller.From(new Identity(purpose, "admin", ""))
                : null;
    }

    sealed class ErrorLog : ILoggerProvider, ILogger
    {
        public ConcurrentQueue<string> Lines { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Error;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (IsEnabled(logLevel))
                Lines.Enqueue($"{formatter(state, exception)}: {exception}");
        }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public void Dispose() { }
    }
}
