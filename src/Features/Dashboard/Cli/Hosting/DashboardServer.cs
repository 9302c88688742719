using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Security.Cryptography;
using System.Text;
using Orchestrator.Cli.Connection;

namespace Orchestrator.Cli.Dashboard.Hosting;

/// <summary>
/// Serves the page's files, which hold no data, and one WebSocket, which needs the token. It uses the framework's
/// HttpListener because Kestrel would double the size and the compile time of orch.
/// </summary>
sealed class DashboardServer : IDisposable
{
    public const string Protocol = "orch-dashboard";

    /// <summary>A browser can set no other header of a WebSocket request than the list of subprotocols.</summary>
    public const string TokenPrefix = "token.";

    /// <summary>A page is not told the HTTP status of a failed handshake, but it is told a close code.</summary>
    public const WebSocketCloseStatus WrongToken = (WebSocketCloseStatus)4401;

    const string Address = "127.0.0.1";

    /// <summary>Another process can take a free port before the listener has bound it.</summary>
    const int PortAttempts = 5;

    static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(5);

    readonly HttpListener _listener;
    readonly int _port;
    readonly string _token = RandomNumberGenerator.GetHexString(48, lowercase: true);

    DashboardServer(HttpListener listener, int port) => (_listener, _port) = (listener, port);

    /// <summary>The token is in the fragment, which a browser sends to nobody. Cookies would reach other ports.</summary>
    public string Link => $"http://{Address}:{_port}/#token={_token}";

    /// <param name="port">0 for a free one.</param>
    /// <exception cref="CliException">The port can't be used.</exception>
    public static DashboardServer Listen(int port)
    {
        for (var attempt = 1; ; attempt++)
        {
            var chosen = port == 0 ? FreePort() : port;
            var listener = new HttpListener { Prefixes = { $"http://{Address}:{chosen}/" } };
            try
            {
                listener.Start();
                return new DashboardServer(listener, chosen);
            }
            catch (HttpListenerException failure)
            {
                listener.Close();
                if (port != 0 || attempt == PortAttempts)
                    throw new CliException(
                        $"cannot listen on {Address}:{chosen}: {failure.Message}; choose another --port"
                    );
            }
        }
    }

    public async Task RunAsync(Func<WebSocket, Task> serve, CancellationToken token)
    {
        while (true)
        {
            var context = await _listener.GetContextAsync().WaitAsync(token);
            _ = Task.Run(() => RespondOrAbortAsync(context, serve), CancellationToken.None);
        }
    }

    public void Dispose() => _listener.Close();

    static int FreePort()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return ((IPEndPoint)socket.LocalEndPoint!).Port; // it is bound
    }

    async Task RespondOrAbortAsync(HttpListenerContext context, Func<WebSocket, Task> serve)
    {
        try
        {
            await RespondAsync(context, serve);
        }
        catch (Exception failure)
        {
            if (!BrowserSession.IsDisconnect(failure))
                await Console.Error.WriteLineAsync($"error: a dashboard request failed: {failure}");
            context.Response.Abort();
        }
    }

    async Task RespondAsync(HttpListenerContext context, Func<WebSocket, Task> serve)
    {
        var (request, response) = (context.Request, context.Response);
        var (host, origin) = (request.Headers["Host"] ?? "", request.Headers["Origin"]);
        var nonce = RandomNumberGenerator.GetHexString(32);

        // Against DNS rebinding. The port may differ, as it does behind an SSH tunnel.
        var isOurHost = host.Split(':') switch
        {
            [Address] => true,
            [Address, var port] => port.All(char.IsAsciiDigit),
            _ => false,
        };
        SetSecurityHeaders(response, isOurHost ? host : Address, nonce);
        if (!isOurHost || ((origin is not null || request.IsWebSocketRequest) && origin != $"http://{host}"))
            await RejectAsync(response, 403, "Forbidden: open the link that `orch dashboard` printed.");
        else if (request.HttpMethod != "GET")
            await RejectAsync(response, 405, "Only GET is allowed.");
        else if (request.IsWebSocketRequest)
            await UpgradeAsync(context, serve);
        else if (WebAssets.Find(request.Url?.AbsolutePath ?? "", nonce) is { } asset)
        {
            if (asset.IsImmutable)
                response.Headers["Cache-Control"] = "max-age=31536000, immutable";
            if (asset.IsGzipped)
                response.Headers["Content-Encoding"] = "gzip";
            await WriteAsync(response, asset.ContentType, asset.Content);
        }
        else
            await RejectAsync(response, 404, "Not found.");
    }

    async Task UpgradeAsync(HttpListenerContext context, Func<WebSocket, Task> serve)
    {
        var offered = (context.Request.Headers["Sec-WebSocket-Protocol"] ?? "").Split(
            ',',
            StringSplitOptions.TrimEntries
        );
        if (offered is not [Protocol, var token])
        {
            await RejectAsync(context.Response, 401, "The token is missing.");
            return;
        }

        using var socket = (await context.AcceptWebSocketAsync(Protocol)).WebSocket;
        var expected = Encoding.UTF8.GetBytes(TokenPrefix + _token);
        if (CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(token), expected))
        {
            await serve(socket);
            return;
        }

        using var timeout = new CancellationTokenSource(CloseTimeout);
        await socket.CloseAsync(WrongToken, "wrong token", timeout.Token);
    }

    // The nonce is for the style sheets that the editor and the terminal generate.
    static void SetSecurityHeaders(HttpListenerResponse response, string host, string nonce)
    {
        response.Headers["Content-Security-Policy"] =
            $"default-src 'none'; script-src 'self'; style-src 'self' 'nonce-{nonce}'; img-src 'self'; "
            + $"font-src 'self'; connect-src ws://{host}; base-uri 'none'; form-action 'none'; "
            + "frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";
        response.Headers["X-Content-Type-Options"] = "nosniff";
        response.Headers["Referrer-Policy"] = "no-referrer";
        response.Headers["Cross-Origin-Opener-Policy"] = "same-origin";
        response.Headers["Cross-Origin-Resource-Policy"] = "same-origin";
        response.Headers["Cache-Control"] = "no-store";
    }

    static Task RejectAsync(HttpListenerResponse response, int status, string message)
    {
        (response.StatusCode, response.KeepAlive) = (status, false);
        return WriteAsync(response, "text/plain; charset=utf-8", Encoding.UTF8.GetBytes(message + "\n"));
    }

    static async Task WriteAsync(HttpListenerResponse response, string type, byte[] content)
    {
        (response.ContentType, response.ContentLength64) = (type, content.Length);
        await response.OutputStream.WriteAsync(content);
        response.Close();
    }
}
