using System.Net;
using System.Net.Sockets;
using Orchestrator.Model.Certificates;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Certificates;

namespace Orchestrator.ControlPlane.Acme;

/// <summary>Validates the DNS-01 names of one order, with one run of lego for each solver.</summary>
sealed class DnsValidation(Lego lego, TimeProvider clock)
{
    /// <summary>Bounds the processes of all namespaces' queues. ClusterIssuers have one queue, which waits for no team.</summary>
    static readonly SemaphoreSlim NamespacedRuns = new(4);

    readonly Dictionary<string, LegoSettings> _settings = [];
    bool _isNamespaced;

    public List<string> CleanupFailures { get; } = [];

    /// <summary>Before the order is placed, so that a wrong setting uses up no rate limit.</summary>
    /// <exception cref="AcmeException">A Secret is missing or wrong, or an address is refused.</exception>
    public static async Task<DnsValidation> PrepareAsync(
        ClusterState state,
        IssuerView issuer,
        CertificateOrder order,
        Lego lego,
        TimeProvider clock,
        CancellationToken token
    )
    {
        var validation = new DnsValidation(lego, clock) { _isNamespaced = issuer.Resource is not ClusterIssuer };
        foreach (var hosts in order.Choices.GroupBy(each => each.Dns, each => each.Host))
        {
            if (hosts.Key is not { } solver)
                continue;
            var settings = await SettingsAsync(state, issuer, solver, token);
            foreach (var host in hosts)
                validation._settings[host] = settings;
        }

        return validation;
    }

    public bool Covers(string name) => _settings.ContainsKey(name);

    /// <param name="challenges">Those that it does not cover are skipped.</param>
    /// <param name="validate">Asks the CA to look at a record, and waits for the result.</param>
    public async Task RunAsync(
        IEnumerable<PendingChallenge> challenges,
        AccountKey key,
        Func<PendingChallenge, CancellationToken, Task> validate,
        CancellationToken token
    )
    {
        foreach (var group in challenges.Where(each => Covers(each.Name)).GroupBy(each => _settings[each.Name]))
        {
            if (_isNamespaced)
                await NamespacedRuns.WaitAsync(token);
            try
            {
                await SolveAsync(group.Key, [.. group], key, validate, token);
            }
            catch (Exception failure)
                when (failure is IOException or UnauthorizedAccessException or System.ComponentModel.Win32Exception)
            {
                throw new AcmeException($"lego can't be run: {failure.Message}");
            }
            finally
            {
                if (_isNamespaced)
                    NamespacedRuns.Release();
            }
        }
    }

    static async Task<LegoSettings> SettingsAsync(
        ClusterState state,
        IssuerView issuer,
        DnsSolver solver,
        CancellationToken token
    )
    {
        var (values, problem) = solver.VariablesIn(state, issuer);
        if (problem is not null)
            throw new AcmeException(problem);
        Dictionary<string, string> variables = new(values);
        List<string> resolvers = [];
        foreach (var each in solver.Nameservers)
            resolvers.Add(await AllowedAsync(state, issuer, each, token));
        if (values.TryGetValue(DnsProvider.Nameserver, out var text) && NameserverAddress.Parse(text) is { } primary)
        {
            variables[DnsProvider.Nameserver] = await AllowedAsync(state, issuer, primary, token);
            // It knows its zone even if the leader's resolver has another view of it.
            if (resolvers.Count == 0 && !solver.FollowsCnames)
                resolvers.Add(variables[DnsProvider.Nameserver]);
        }

        return new(solver, variables, resolvers);
    }

    // For an Issuer, lego gets the address that was checked, since the name could resolve differently a second time.
    static async Task<string> AllowedAsync(
        ClusterState state,
        IssuerView issuer,
        NameserverAddress server,
        CancellationToken token
    )
    {
        if (issuer.Resource is ClusterIssuer)
            return $"{server}";
        var dialer = new AcmeDialer(state, issuer.Resource.Namespace).Create();
        try
        {
            var resolved = IPAddress.TryParse(server.Host, out var literal)
                ? [literal]
                : await dialer.Resolve(server.Host, token);
            var verdicts = resolved
                .OrderBy(each => each.AddressFamily)
                .Select(each => (Address: each, Refusal: dialer.Guard?.Invoke(new(server.Host, server.Port), each)))
                .ToList();
            return verdicts.Find(each => each.Refusal is null).Address is { } allowed
                ? $"{new IPEndPoint(allowed, server.Port)}"
                : throw new AcmeException(
                    $"nameserver {verdicts.FirstOrDefault().Refusal ?? $"{server.Host} has no address"}"
                );
        }
        catch (SocketException failure)
        {
            throw new AcmeException($"nameserver {server.Host} does not resolve: {failure.Message}");
        }
    }

    async Task SolveAsync(
        LegoSettings settings,
        List<PendingChallenge> challenges,
        AccountKey key,
        Func<PendingChallenge, CancellationToken, Task> validate,
        CancellationToken token
    )
    {
        var hasWaited = false;
        await using var relay = new ChallengeRelay(challenges, key, async (challenge, cancel) =>
        {
            if (settings.Solver.Wait is { } wait && (!hasWaited || settings.Solver.Provider.IsSequential))
                await Task.Delay(wait, clock, cancel);
            hasWaited = true;
            await validate(challenge, cancel);
        });
        await relay.StartAsync(token);
        var cause = await lego.RunAsync(settings, relay, key, CleanupFailures, token);
        if (!await relay.FinishAsync())
            throw new AcmeException(cause);
    }
}
