using System.Text.Json.Nodes;
using Orchestrator.ApiServer.Certificates;
using Orchestrator.Model.Configuration;
using Orchestrator.Reconcile.Certificates;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.CustomResources.TestCrds;

namespace Orchestrator.ApiServer.Tests.AddOns;

/// <summary>An API server with the certificate controllers and a self-signed ClusterIssuer named self.</summary>
public abstract class CertificateTest : IAsyncLifetime
{
    protected const string Certificates = "/apis/cert-manager.io/v1/namespaces/default/certificates";
    protected const string Secrets = "/api/v1/namespaces/default/secrets";
    protected const string Self = "self, kind: ClusterIssuer";

    protected string Files { get; } = Directory.CreateTempSubdirectory("certificates-").FullName;

    private protected TestApiServer Server { get; private set; } = null!; // set before each test

    public async Task InitializeAsync()
    {
        Server = await TestApiServer.StartAsync();
        Server.Lead(typeof(CertificateController), typeof(SigningTask));
        await Server.OrchApplyAsync(Issuer("self", "selfSigned: {}", "ClusterIssuer"));
    }

    public async Task DisposeAsync()
    {
        Directory.Delete(Files, recursive: true);
        await Server.DisposeAsync();
    }

    protected static string Issuer(string name, string spec, string kind = "Issuer") =>
        Custom(CertManagerApi.ApiVersion, $"spec: {{{spec}}}", name, kind);

    protected static string Certificate(
        string name,
        string spec = "commonName: a",
        string issuer = Self,
        string key = "algorithm: ECDSA",
        string home = "default"
    ) =>
        Custom(
            CertManagerApi.ApiVersion,
            $"spec: {{secretName: {name}, issuerRef: {{name: {issuer}}}, privateKey: {{{key}}}, {spec}}}",
            $"{name}, namespace: {home}",
            "Certificate"
        );

    protected Secret? SecretOf(string name) => Server.Store.Current.Find<Secret>(Secret.KindName, "default", name);

    protected string Text(string secret, string key) => KeyPair.Text(SecretOf(secret), key);

    protected Task<JsonObject> ReadyAsync(string name, int revision = 1) =>
        WaitAsync($"{Certificates}/{name}", each =>
            each.At("status.revision") == $"{revision}" && each.At("status.conditions.0.status") == "True"
        );

    protected Task<JsonObject> BlockedAsync(string name, string why) =>
        WaitAsync($"{Certificates}/{name}", each => each.At("status")?.Contains(why) == true);

    protected Task<JsonObject> WaitAsync(string path, Func<JsonObject, bool> holds)
    {
        JsonObject last = [];
        return Eventually.GetAsync(
            async () =>
                await Server.Api.SendAsync("GET", path) is { Code: 200 } found && holds(last = found.Body)
                    ? last
                    : null,
            path,
            () => $"{last}"
        );
    }

    /// <summary>Runs a shell script among the files of a Secret.</summary>
    protected async Task<string> RunAsync(string secret, string script)
    {
        foreach (var (name, content) in SecretOf(secret)?.Content() ?? [])
            await File.WriteAllBytesAsync($"{Files}/{name}", content);
        return (await Shell.RunAsync("sh", "-ec", $"cd {Files}; {script}")).Output;
    }
}
