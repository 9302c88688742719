using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Diagnosis;
using Orchestrator.Compose.Deploy;
using Orchestrator.Contracts.Dialing;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;

namespace Orchestrator.Cli.Commands.Applications.Deploy;

/// <summary>The ingress responds, and with an error.</summary>
sealed class SiteFailsException(Ingress route, string message) : CliException(message)
{
    public Ingress Route => route;
}

/// <summary>Sends a request through the ingress for each host, and prints its URL once that has succeeded.</summary>
sealed class SiteCheck(ProjectObjects objects, DeploySettings settings)
{
    /// <summary>Longer than an ingress takes to get its routes, and to report a request.</summary>
    static readonly TimeSpan RetryFor = TimeSpan.FromSeconds(8);

    static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2),
        RequestTimeout = TimeSpan.FromSeconds(20);

    /// <exception cref="SiteFailsException">Requests fail.</exception>
    /// <exception cref="CliException">There is no certificate, or no ingress can be reached.</exception>
    public async Task RunAsync(IEnumerable<Ingress> routes, TextWriter output, CancellationToken token)
    {
        List<Ingress> all = [.. routes];
        var sites = all.Where(route => route.Spec.Rules is [{ Host: [not '*', ..] }])
            .OrderBy(route => PathOf(route).Length)
            .DistinctBy(route => route.Spec.Rules[0].Host)
            .OrderBy(ReleaseRoutes.IsRedirect)
            .ThenBy(route =>
                (uint)
                    settings
                        .Hosts.ToList()
                        .FindIndex(host => route.Spec.Rules[0].Host?.EndsWith(host, StringComparison.Ordinal) == true)
            )
            .ToList();
        if (sites.Count == 0 && all.Count > 0)
            await Console.Error.WriteLineAsync("warning: no route has a plain host name, so no request was tried");
        foreach (var route in sites)
        {
            var password = await PasswordAsync(route, token);
            var (url, isInMaintenance) = await CheckAsync(route, password, token);
            if (ReleaseRoutes.IsRedirect(route))
            {
                await Console.Error.WriteLineAsync($"{url} redirects to the site");
                continue;
            }

            await output.WriteLineAsync($"{url}");
            if (password is not null)
                await Console.Error.WriteLineAsync(
                    $"login for {url}: user {PreviewLogin.User}, password {TerminalText.Line(password)}"
                );
            if (isInMaintenance)
                await Console.Error.WriteLineAsync(
                    $"note: {url} is still in maintenance, so no request has reached this release; end that with `orch app maintenance off`"
                );
        }
    }

    /// <returns>Null unless the route has a preview's login.</returns>
    async Task<string?> PasswordAsync(Ingress route, CancellationToken token) =>
        PreviewLogin.Guards(route)
        && await objects.FindAsync(new(Secret.KindName, objects.Namespace, PreviewLogin.SecretName), token)
            is Secret login
            ? PreviewLogin.PasswordIn(login)
            : null;

    /// <summary>A prefix that is stripped has become a pattern.</summary>
    static string PathOf(Ingress route) =>
        route.Spec.Rules[0].Http?.Paths[0].Path?.Split('(')[0].Replace("\\", "", StringComparison.Ordinal) ?? "/";

    async Task<(Uri Url, bool IsInMaintenance)> CheckAsync(Ingress wanted, string? password, CancellationToken token)
    {
        var certificate = wanted.Spec.Tls is [var tls, ..]
            ? await CertificateAsync(wanted, tls.SecretName, token)
            : null;
        var (host, scheme) = (wanted.Spec.Rules[0].Host, certificate is null ? "http" : "https");
        var url = new UriBuilder(scheme, host, settings.PublicPort ?? -1, PathOf(wanted)).Uri;
        for (var start = TimeProvider.System.GetTimestamp(); ; await Task.Delay(ProjectObjects.PollInterval, token))
        {
            var route =
                await objects.FindAsync(wanted.Key, token) as Ingress
                ?? throw new CliException($"{ProjectObjects.NameOf(wanted.Key)} was deleted");
            var isInMaintenance = ReleaseRoutes.MaintenanceOf(route) is not null;
            var served = route.Status.Conditions.Find(IngressStatus.Served);
            var attempts = served is { Status: ConditionStatus.True }
                ? await TryAllAsync(route, url, new(certificate, password, isInMaintenance), token)
                : [];
            var isLate = TimeProvider.System.GetElapsedTime(start) > RetryFor;
            foreach (var attempt in attempts.Where(each => each.Works).OrderBy(each => !each.IsOurs))
            {
                if (!attempt.IsOurs && !await IsCountedAsync(route, start, token))
                    continue;
                if (
                    !attempts[0].Works
                    && attempt.Url == url
                    && !url.Host.EndsWith(".localhost", StringComparison.Ordinal)
                )
                    await Console.Error.WriteLineAsync(
                        $"warning: from here, {host} does not lead to the cluster ({attempts[0]}); the ingress at {attempt.Address} serves it"
                    );
                return (attempt.Url, isInMaintenance);
            }

            if (!isLate)
                continue;
            throw attempts is []
                ? new CliException(
                    $"{host} is not served: {served?.Message ?? "the cluster has not accepted its route"}"
                )
            : Array.Find(attempts, each => each is { IsOurs: true, Status: not null }) is { } failed
                ? new SiteFailsException(route, $"GET {url} through the ingress: {failed}")
            : new CliException(
                $"no ingress can be reached from here for {url}: {attempts[0]}{(attempts[0].Works ? ", from another server" : "")}. If it has another port, deploy with --host {host}:PORT"
            );
        }
    }

    /// <returns>The SHA-256 of the site's certificate.</returns>
    async Task<string> CertificateAsync(Ingress wanted, string name, CancellationToken token)
    {
        string? printed = null;
        for (var start = TimeProvider.System.GetTimestamp(); ; await Task.Delay(ProjectObjects.PollInterval, token))
        {
            if (
                await objects.FindAsync(new(Secret.KindName, objects.Namespace, name), token) is Secret secret
                && secret.Data.GetValueOrDefault(SecretTypes.TlsChain) is [_, ..] chain
            )
                return HashOf(name, chain);
            var condition = (await objects.FindAsync(wanted.Key, token) as Ingress)?.Status.Conditions.Find(
                "CertificateReady"
            );
            if (condition is { Reason: PreviewNames.SharedCertificate, Message: { } shared })
                return shared.Split(' ')[^1];
            var why = condition?.Message ?? $"there is no Secret {name}";
            var waited = TimeProvider.System.GetElapsedTime(start);
            if (
                condition?.Reason == PreviewNames.RateLimited
                || waited
                    > (
                        condition?.Reason is null or "NoIssuer"
                            ? RetryFor
                            : TimeSpan.FromSeconds(Math.Max(settings.TimeoutSeconds, 60))
                    )
            )
                throw new CliException(
                    $"{wanted.Spec.Rules[0].Host} has no certificate yet: {why}. The cluster keeps trying; see `orch why -n {objects.Namespace} ingress/{wanted.Name}`"
                );
            if (condition is { Status: ConditionStatus.False } && why != printed)
                await Console.Error.WriteLineAsync($"certificate: {printed = why}");
        }
    }

    static string HashOf(string secret, string chain)
    {
        try
        {
            using var leaf = X509Certificate2.CreateFromPem(Encoding.ASCII.GetString(Convert.FromBase64String(chain)));
            return leaf.GetCertHashString(HashAlgorithmName.SHA256);
        }
        catch (CryptographicException invalid)
        {
            throw new CliException($"secret/{secret} has no valid certificate: {invalid.Message}");
        }
    }

    /// <returns>First the way by DNS, as users take it; then each ingress by its address, since DNS may be switched later.</returns>
    Task<Attempt[]> TryAllAsync(Ingress route, Uri url, Site site, CancellationToken token)
    {
        const int MaxAddresses = 3;
        var direct = route
            .Status.LoadBalancer.Ingress.Select(each => each.Ip)
            .Take(MaxAddresses)
            .Append(objects.Cluster.Server.Host)
            .Select(text => IPAddress.TryParse(text, out var address) ? address : null)
            .OfType<IPAddress>()
            .Distinct()
            .ToList();
        // The ports of `orchd dev`.
        var local = new UriBuilder(url) { Port = settings.PublicPort ?? (site.Certificate is null ? 8080 : 8443) }.Uri;
        return Task.WhenAll([
            TryAsync(url, null, site, token),
            .. direct.Select(address => TryAsync(url, address, site, token)),
            .. direct
                .Where(address => IPAddress.IsLoopback(address) && local != url)
                .Select(address => TryAsync(local, address, site, token)),
        ]);
    }

    static async Task<Attempt> TryAsync(Uri url, IPAddress? address, Site site, CancellationToken token)
    {
        var (isOurs, logsIn) = (site.Certificate is null && address is not null, false);
        SocketsHttpHandler settings = new() { AllowAutoRedirect = false, ConnectTimeout = ConnectTimeout };
        settings.SslOptions.CertificateChainPolicy = Contracts.Security.OfflineChain.Policy();
        // The certificate tells this cluster from a proxy, or from the site's former server. Only it gets the password.
        settings.SslOptions.RemoteCertificateValidationCallback = (_, shown, _, _) =>
        {
            isOurs = shown?.GetCertHashString(HashAlgorithmName.SHA256) == site.Certificate;
            return isOurs || (address is null && !logsIn);
        };
        var dialer = address is null
            ? Dialer.External
            : new() { Resolve = (_, _) => Task.FromResult<IPAddress[]>([address]) };
        using HttpClient http = new(dialer.CreateHandler(settings)) { Timeout = RequestTimeout };
        http.DefaultRequestHeaders.TryAddWithoutValidation("User-Agent", "orch-deploy");
        http.DefaultRequestHeaders.TryAddWithoutValidation("Accept", "*/*");
        try
        {
            var status = await GetAsync();
            logsIn =
                status == HttpStatusCode.Unauthorized
                && isOurs
                && site is { Certificate: not null, Password: not null };
            if (logsIn)
            {
                var login = Encoding.UTF8.GetBytes($"{PreviewLogin.User}:{site.Password}");
                http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(login));
                status = await GetAsync();
            }

            return new(url, address, (int)status, isOurs, null) { IsInMaintenance = site.IsInMaintenance };
        }
        catch (Exception failure)
            when (failure is HttpRequestException or OperationCanceledException && !token.IsCancellationRequested)
        {
            return new(
                url,
                address,
                null,
                false,
                (failure, failure.GetBaseException()) switch
                {
                    (OperationCanceledException, _) => "timed out",
                    (
                        _,
                        SocketException
                        {
                            SocketErrorCode: SocketError.HostNotFound or SocketError.TryAgain or SocketError.NoData
                        }
                    ) => "the name does not resolve",
                    (_, var cause) => cause.Message,
                }
            );
        }

        async Task<HttpStatusCode> GetAsync()
        {
            using var response = await http.GetAsync(url, HttpCompletionOption.ResponseHeadersRead, token);
            return response.StatusCode;
        }
    }

    /// <summary>Whether an ingress has counted a good request of the route since then, as it has behind a CDN.</summary>
    async Task<bool> IsCountedAsync(Ingress route, long since, CancellationToken token)
    {
        await Task.Delay(ProjectObjects.PollInterval * 10, token); // reports are seconds apart
        var outcomes = (await ServerMeasurements.ReadAsync(objects.Cluster, objects.Namespace, token)).Outcomes;
        return outcomes
                ?.About(Checks.Requests, route.Key)
                .Any(each => each.SinceSuccess < TimeProvider.System.GetElapsedTime(since)) == true;
    }

    /// <param name="Certificate">Its SHA-256; null for plain HTTP.</param>
    sealed record Site(string? Certificate, string? Password, bool IsInMaintenance);

    sealed record Attempt(Uri Url, IPAddress? Address, int? Status, bool IsOurs, string? Failure)
    {
        public bool IsInMaintenance { get; init; }

        public bool Works =>
            Status is { } status
            && (
                ContainerAnnotations.IsWorkingStatus(status)
                || (IsInMaintenance && status == (int)HttpStatusCode.ServiceUnavailable)
            );

        public override string ToString() => Failure ?? $"status {Status}";
    }
}
