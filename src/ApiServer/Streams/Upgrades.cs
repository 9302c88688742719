using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using System.Net.WebSockets;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Orchestrator.ApiMachinery.Errors;

namespace Orchestrator.ApiServer.Streams;

/// <summary>
/// The handshakes that upgrade an HTTP/1.1 request to WebSocket or SPDY. ASP.NET's own WebSocket handshake throws on
/// the slash in the subprotocol of kubectl's port-forward.
/// </summary>
static class Upgrades
{
    const string Spdy = "SPDY/3.1",
        SpdyProtocolHeader = "X-Stream-Protocol-Version";

    /// <summary>RFC 6455, 1.3.</summary>
    const string AcceptSuffix = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

    /// <summary>kubectl gives up after a minute without a pong, and its pings wait while a command does not read its input.</summary>
    static readonly TimeSpan PongInterval = TimeSpan.FromSeconds(15);

    public static bool IsUpgrade(this HttpContext http) =>
        http.Features.Get<IHttpUpgradeFeature>() is { IsUpgradableRequest: true };

    public static bool WantsWebSocket(this HttpContext http) => http.Wants("websocket");

    /// <summary>The first subprotocol that the client offers and we support; empty if it offers none.</summary>
    /// <exception cref="ApiException">400.</exception>
    public static string WebSocketProtocol(this HttpContext http, params IReadOnlyList<string> supported) =>
        http.Request.Headers.GetCommaSeparatedValues("Sec-WebSocket-Protocol") is [_, ..] offered
            ? Choose(offered, supported)
            : "";

    /// <exception cref="ApiException">400.</exception>
    [SuppressMessage("Security", "CA5350", Justification = "RFC 6455 prescribes SHA-1, and it protects nothing")]
    public static async Task<WebSocket> AcceptWebSocketAsync(this HttpContext http, string protocol)
    {
        var (asked, headers) = (http.Request.Headers, http.Response.Headers);
        var key = asked.SecWebSocketKey.ToString();
        if (asked.SecWebSocketVersion != "13" || !Base64.IsValid(key, out var keyBytes) || keyBytes != 16)
            throw ApiException.BadRequest("a WebSocket handshake needs version 13 and a key of 16 bytes");
        headers.Upgrade = "websocket";
        headers.SecWebSocketAccept = Convert.ToBase64String(SHA1.HashData(Encoding.ASCII.GetBytes(key + AcceptSuffix)));
        if (protocol.Length > 0)
            headers.SecWebSocketProtocol = protocol;
        // kube-apiserver sends no unsolicited pongs, so only kubectl's protocols get them.
        var needsPongs = protocol == WebSocketChannels.V5 || protocol.StartsWith(Spdy, StringComparison.Ordinal);
        return WebSocket.CreateFromStream(
            await http.UpgradeAsync(),
            new WebSocketCreationOptions
            {
                IsServer = true,
                KeepAliveInterval = needsPongs ? PongInterval : TimeSpan.Zero,
            }
        );
    }

    /// <exception cref="ApiException">400.</exception>
    public static Task<Stream> AcceptSpdyAsync(this HttpContext http, string protocol)
    {
        if (!http.Wants(Spdy))
            throw ApiException.BadRequest("Upgrade request required");
        var offered = http.Request.Headers.GetCommaSeparatedValues(SpdyProtocolHeader);
        http.Response.Headers[SpdyProtocolHeader] = Choose(offered, [protocol]);
        http.Response.Headers.Upgrade = Spdy;
        return http.UpgradeAsync();
    }

    public static Task<Stream> UpgradeAsync(this HttpContext http)
    {
        http.AllowSlowClient();
        return http.Features.GetRequiredFeature<IHttpUpgradeFeature>().UpgradeAsync();
    }

    /// <summary>Output may wait in a pager, and input for a person, for any time.</summary>
    public static void AllowSlowClient(this HttpContext http)
    {
        http.Features.Get<IHttpMinResponseDataRateFeature>()?.MinDataRate = null;
        http.Features.Get<IHttpMinRequestBodyDataRateFeature>()?.MinDataRate = null;
    }

    static bool Wants(this HttpContext http, string protocol) =>
        http.IsUpgrade() && protocol.Equals(http.Request.Headers.Upgrade, StringComparison.OrdinalIgnoreCase);

    static string Choose(string[] offered, IReadOnlyList<string> supported) =>
        offered.FirstOrDefault(supported.Contains)
        ?? throw ApiException.BadRequest(
            $"unable to negotiate protocol: the server supports {string.Join(", ", supported)}"
        );
}
