using System.Net;
using Microsoft.AspNetCore.Http;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Webhooks;

namespace Orchestrator.ApiServer.Streams;

/// <summary>Streams a pod's response to the client, or both directions of an upgraded connection.</summary>
static class ProxyRelay
{
    /// <param name="relocate">Rewrites the Location header and the links of a page.</param>
    public static async Task RunAsync(
        HttpContext http,
        Func<Task<HttpResponseMessage>> send,
        Func<string, string>? relocate,
        CancellationToken token
    )
    {
        try
        {
            using var response = await send();
            await RespondAsync(http, response, relocate, token);
        }
        catch (Exception failure)
            when (failure is HttpRequestException or IOException or InvalidDataException or WebhookException)
        {
            if (!http.Response.HasStarted)
                http.Response.Clear();
            throw ApiException.Unavailable($"error trying to reach service: {failure.GetBaseException().Message}");
        }
    }

    static async Task RespondAsync(
        HttpContext http,
        HttpResponseMessage response,
        Func<string, string>? relocate,
        CancellationToken token
    )
    {
        var isUpgraded = response.StatusCode == HttpStatusCode.SwitchingProtocols;
        if (isUpgraded && !http.IsUpgrade())
            throw new HttpRequestException("the pod switched protocols without being asked to");
        ProxyMessages.CopyHeaders(response, http, relocate);
        await using var body = await response.Content.ReadAsStreamAsync(token);
        if (isUpgraded)
        {
            await using var client = await http.UpgradeAsync();
            using var over = CancellationTokenSource.CreateLinkedTokenSource(token);
            Task[] directions = [client.CopyToAsync(body, over.Token), body.CopyToAsync(client, over.Token)];
            await Task.WhenAny(directions);
            await over.CancelAsync();
            // However one side ends, the other learns of it by the close.
            await Task.WhenAll(directions).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return;
        }

        http.Response.StatusCode = (int)response.StatusCode;
        if (HttpMethods.IsHead(http.Request.Method) || http.Response.StatusCode is 204 or 205 or 304)
            return;
        if (relocate is not null && ProxyHtml.IsPage(response))
        {
            await ProxyHtml.CopyAsync(body, http.Response, relocate, token);
            return;
        }

        await http.Response.Body.FlushAsync(token);
        await body.CopyToAsync(http.Response.Body, token);
    }
}
