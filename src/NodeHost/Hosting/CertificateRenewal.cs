using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Contracts.Time;
using Orchestrator.NodeAgent.Supervision;

namespace Orchestrator.NodeHost.Hosting;

/// <summary>
/// Has this machine's certificate replaced at about two thirds of its life, by any server, and follows the cluster to another CA. Connections that stand go on; new ones show the
/// new certificate.
/// </summary>
/// <param name="serverCertificate">Null on a machine that is not a server.</param>
sealed class CertificateRenewal(Membership membership, IServerCredentials? serverCertificate, LoopSupervisor loops, TimeProvider clock, Serilog.ILogger log) : BackgroundService
{
    static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Between two looks at the most: a clock that was set wrong is noticed.</summary>
    static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(1);

    /// <summary>At the least, after a renewal as after a try that failed.</summary>
    static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    /// <summary>Before the next server is asked for news of the CA.</summary>
    static readonly TimeSpan FollowPause = TimeSpan.FromMilliseconds(500);

    /// <summary>Of a silent connection, and again as long for the answer: a server that is gone has no news.</summary>
    static readonly TimeSpan PingDelay = TimeSpan.FromSeconds(5);

    /// <summary>The least time between two checks, and so between retries.</summary>
    static readonly TimeSpan SanCheckInterval = TimeSpan.FromMilliseconds(500);

    // Each machine at a moment of its own.
    readonly double _share = Renewal.Earliest + (Random.Shared.NextDouble() * (Renewal.Latest - Renewal.Earliest));
    readonly SemaphoreSlim _replacing = new(1);

    bool IsCurrent => Renewal.IsCurrent(membership.Files.Current.Certificate, clock.GetUtcNow());

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.WhenAll(
        loops.RunAsync("certificate renewal", RenewInTimeAsync, stoppingToken),
        loops.RunAsync("CA watch", FollowAuthorityAsync, stoppingToken),
        serverCertificate is null ? Task.CompletedTask : loops.RunAsync("certificate SANs", KeepSansAsync, stoppingToken));

    public override void Dispose()
    {
        _replacing.Dispose();
        base.Dispose();
    }

    async Task RenewInTimeAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            using var woken = CancellationTokenSource.CreateLinkedTokenSource(stopping, clock.NextJump());
            await ReplaceUntimelyAsync(stopping);
            var left = IsCurrent ? Renewal.Due(membership.Files.Current.Certificate, _share) - clock.GetUtcNow() : TimeSpan.Zero;
            if (left <= TimeSpan.Zero) await RenewAsync(stopping);
            var wait = left < Pause ? Pause : left < LongestWait ? left : LongestWait;
            await Task.Delay(wait, clock, woken.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    async Task KeepSansAsync(CancellationToken stopping)
    {
        while (serverCertificate is not null && !stopping.IsCancellationRequested)
        {
            await _replacing.WaitAsync(stopping);
            try
            {
                serverCertificate.UpdateNames();
            }
            finally
            {
                _replacing.Release();
            }

            await Task.Delay(SanCheckInterval, clock, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await serverCertificate.WaitForNamesAsync(clock, stopping);
        }
    }

    async Task ReplaceUntimelyAsync(CancellationToken stopping)
    {
        await _replacing.WaitAsync(stopping);
        try
        {
            if (serverCertificate?.TryRenew(membership.Files, clock.GetUtcNow()) != true) return;
            log.Warning("This server issued itself a new certificate: its own was not valid at the current time");
            serverCertificate.UpdateNames();
        }
        catch (IOException full)
        {
            log.Warning("This server's certificate is not valid at the current time, and saving a new one failed; will retry: {Why}", full.Message);
        }
        finally
        {
            _replacing.Release();
        }
    }

    async Task RenewAsync(CancellationToken token)
    {
        List<string> refusals = [];
        foreach (var server in membership.Servers)
        {
            try
            {
                using var channel = Channel(server);
                await (IsCurrent || serverCertificate is not null ? RenewAsync(channel, token) : RecoverAsync(server, token));
                return;
            }
            catch (RpcException refused)
            {
                token.ThrowIfCancellationRequested();
                refusals.Add($"{server.Authority}: {refused.Reason()}");
            }
            catch (IOException full)
            {
                refusals.Add(full.Message); // the one from before is still good
                break;
            }
        }

        if (!token.IsCancellationRequested)
            log.Warning("Failed to renew this machine's certificate, which is valid until {Until:yyyy-MM-dd HH:mm} UTC; will retry: {Why}", membership.Files.Current.Certificate.NotAfter.ToUniversalTime(), string.Join("; ", refusals));
    }

    async Task RenewAsync(GrpcChannel channel, CancellationToken token)
    {
        using var key = CredentialFiles.NewKey();
        var request = new RenewRequest { SigningRequest = ByteString.CopyFrom(CredentialFiles.RequestFor(key)) };
        await _replacing.WaitAsync(token);
        try
        {
            var reply = await new Certificates.CertificatesClient(channel).RenewAsync(request, deadline: DateTime.UtcNow + AskTimeout, cancellationToken: token);
            ExpiredCertificate.RequireCurrent(reply, clock);
            membership.Files.Replace(serverCertificate?.WithNames(reply.Certificate) ?? reply.Certificate, key, reply.Roots);
            membership.Servers.Heard(reply.Servers);
        }
        finally
        {
            _replacing.Release();
        }

        log.Information("Renewed this machine's certificate; it is valid until {Until:yyyy-MM-dd HH:mm} UTC", membership.Files.Current.Certificate.NotAfter.ToUniversalTime());
    }

    async Task RecoverAsync(Uri server, CancellationToken token)
    {
        await _replacing.WaitAsync(token);
        try
        {
            await ExpiredCertificate.RecoverAsync(membership.Files, server, clock, token);
        }
        finally
        {
            _replacing.Release();
        }

        log.Information("Renewed this machine's certificate, which was not valid at the current time");
    }

    async Task FollowAuthorityAsync(CancellationToken stopping)
    {
        for (var i = 0; !stopping.IsCancellationRequested; i++)
        {
            Uri[] servers = [.. membership.Servers]; // they come and go
            try
            {
                using var channel = Channel(servers[i % servers.Length]);
                while (await HearAsync(channel, stopping)) { }
            }
            catch (RpcException silent) when (!stopping.IsCancellationRequested)
            {
                log.Debug("the CA watch on {Server} disconnected: {Why}", servers[i % servers.Length].Authority, silent.Reason());
            }
            catch (RpcException)
            {
                return;
            }
            catch (IOException full)
            {
                log.Warning("Failed to persist the cluster's CA; will retry: {Why}", full.Message);
            }

            await Task.Delay(FollowPause, clock, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Tells what this machine trusts and shows, waits until that has to change, and changes it.</summary>
    /// <returns>Whether there may be more from there.</returns>
    async Task<bool> HearAsync(GrpcChannel channel, CancellationToken token)
    {
        var current = membership.Files.Current;
        using var call = new Certificates.CertificatesClient(channel).Follow(new FollowRequest { Trusts = current.RootDigests, SignedBy = current.SignedBy }, cancellationToken: token);
        if (!await call.ResponseStream.MoveNext(token)) return false;
        var news = call.ResponseStream.Current;
        await _replacing.WaitAsync(token);
        try
        {
            membership.Files.Trust(news.Roots);
        }
        finally
        {
            _replacing.Release();
        }

        log.Information("The cluster's CA changed: {Count} roots are now trusted", membership.Files.Current.Roots.Count);
        if (news.Renew) await RenewAsync(channel, token);
        return true;
    }

    GrpcChannel Channel(Uri server)
    {
        var handler = GrpcHandler.Create(TimeSpan.FromSeconds(1), PingDelay);
        membership.Files.Secure(handler);
        return GrpcChannel.ForAddress(server, new GrpcChannelOptions { HttpHandler = handler, DisposeHttpClient = true });
    }
}
