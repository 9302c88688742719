using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.ApiServer.Webhooks;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests;

/// <summary>Transports and certificates that clients and operators other than kubectl rely on.</summary>
public sealed class WireTests
{
    const string ConfigMaps = "/api/v1/namespaces/default/configmaps";

    [CondaFact(ReferenceApiServer.Program)]
    public async Task A_watch_over_a_WebSocket_has_one_text_message_for_each_event_as_on_the_reference()
    {
        await using var ours = await TestApiServer.StartAsync();
        await using var reference = await ReferenceApiServer.StartAsync(rbac: false);
        foreach (var api in (ApiClient[])[ours.Api, new(reference.Http)])
        {
            using CancellationTokenSource timeout = new(TimeSpan.FromMinutes(2));
            var large = new string('a', 300_000);
            await api.PostAsync(ConfigMaps, $$$"""{"metadata":{"name":"a"},"data":{"a":"{{{large}}}\n"}}""");
            using ClientWebSocket socket = new();
            socket.Options.SetRequestHeader("Origin", "https://localhost"); // the reference demands one
            Uri url = new(
                $"wss://{api.Http.BaseAddress?.Authority}{ConfigMaps}?watch=true&resourceVersion=0&fieldSelector=metadata.name=a"
            );
            await socket.ConnectAsync(url, api.Http, timeout.Token);

            Assert.Equal($"ADDED {large}\n", await ReceiveAsync(socket, timeout.Token));
            await api.PatchAsync($"{ConfigMaps}/a", """{"data":{"a":"b"}}""");
            Assert.Equal("MODIFIED b", await ReceiveAsync(socket, timeout.Token));
            await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, timeout.Token);
        }
    }

    [Theory]
    [InlineData(true, "hook", 1, true)]
    [InlineData(false, "hook", 1, false)]
    [InlineData(true, "other", 1, false)]
    [InlineData(true, "hook", -1, false)]
    public async Task A_webhooks_certificate_may_have_the_subject_of_its_CA(
        bool isSigned,
        string host,
        int days,
        bool isTrusted
    )
    {
        using ECDsa own = ECDsa.Create(ECCurve.NamedCurves.nistP256),
            signer = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var authority = Issue(signer, signer, days: 1, isAuthority: true);
        using var leaf = Issue(own, isSigned ? signer : own, days, isAuthority: false);
        var options = new BackendTls(
            Convert.ToBase64String(Encoding.ASCII.GetBytes(authority.ExportCertificatePem())),
            false,
            null
        ).ToOptions();
        options.TargetHost = host;
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        using TcpClient client = new();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using var accepted = await listener.AcceptTcpClientAsync();
        await using SslStream server = new(accepted.GetStream()),
            caller = new(client.GetStream());
        var serving = server.AuthenticateAsServerAsync(leaf);

        var failure = await Record.ExceptionAsync(() => caller.AuthenticateAsClientAsync(options));

        client.Close();
        await serving.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );
        Assert.True(isTrusted ? failure is null : failure is AuthenticationException, $"{failure}");
    }

    static X509Certificate2 Issue(ECDsa key, ECDsa signer, int days, bool isAuthority)
    {
        CertificateRequest request = new("CN=hook", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, false, 0, true));
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(
                isAuthority ? X509KeyUsageFlags.KeyCertSign : X509KeyUsageFlags.DigitalSignature,
                true
            )
        );
        var now = DateTimeOffset.UtcNow;
        using var signed = request.Create(
            request.SubjectName,
            X509SignatureGenerator.CreateForECDsa(signer),
            now.AddDays(-2),
            now.AddDays(days),
            RandomNumberGenerator.GetBytes(8)
        );
        return signed.CopyWithPrivateKey(key);
    }

    static async Task<string> ReceiveAsync(WebSocket socket, CancellationToken token)
    {
        var (buffer, length) = (new byte[1 << 20], 0);
        for (var isWhole = false; !isWhole; )
        {
            var part = await socket.ReceiveAsync(buffer.AsMemory(length), token);
            Assert.Equal(WebSocketMessageType.Text, part.MessageType);
            (length, isWhole) = (length + part.Count, part.EndOfMessage);
        }

        var json = JsonNode.Parse(buffer.AsSpan(0, length));
        return $"{json?["type"]} {json?["object"]?["data"]?["a"]}";
    }
}
