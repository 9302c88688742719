using System.Collections.Concurrent;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using Orchestrator.Model.Tables;
using Orchestrator.Provisioning;

namespace Orchestrator.Cli.Commands.Administration.Hosts;

/// <summary>What up, upgrade and reboot share: the inventory, the approval of a plan, and waiting at health gates.</summary>
sealed record ClusterRun(ClusterFile File, IHosts Hosts, IClusterAdmin Admin, TextWriter Output, TimeProvider Clock)
{
    /// <summary>Below sshd's default MaxStartups of 10, for a bastion.</summary>
    const int MaxParallelHosts = 8;

    static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>Shorter waits are not worth a line.</summary>
    static readonly TimeSpan QuietWait = TimeSpan.FromSeconds(5);

    /// <summary>Whether to carry out the plan that was shown.</summary>
    public required Func<bool> Confirm { get; init; }

    /// <summary>Of each wait.</summary>
    public required TimeSpan Timeout { get; init; }

    /// <summary>How long a restarted machine must stay healthy.</summary>
    public TimeSpan Settle { get; init; }

    public bool AllowDegraded { get; init; }

    public CancellationToken Token { get; init; }

    public static bool IsFailure(Exception failure) =>
        failure is CliException || (failure is RpcException call && !Interruption.IsOf(call));

    public void Print(string text) => Output.WriteLine(TerminalText.Block(text));

    public void Print(PlanStep step) => Print($"{step.Host.Name}: {step.Description}");

    /// <summary>Every host must respond: a silent one may be the only server of the cluster.</summary>
    public async Task<Inventory> InspectAsync()
    {
        ConcurrentDictionary<HostSpec, HostFacts> facts = [];
        await ForEachAsync(
            File.Hosts,
            spec => $"{spec.Place}: {spec.Ssh}",
            async spec => facts[spec] = await Hosts.InspectAsync(spec)
        );
        Inventory inventory = new(File.Name, [.. File.Hosts.Select(spec => new Host(spec, facts[spec]))])
        {
            ContextRoots = Admin.ContextRoots(),
        };
        Reject([.. inventory.Problems()]);
        if (!inventory.Servers.Any())
            return inventory;
        if (inventory.Servers.Count(host => host.Facts.IsActive) * 2 > inventory.Servers.Count())
            return inventory with { Cluster = await ConnectAsync(inventory.Servers) };
        try
        {
            await Admin.ConnectAsync([.. inventory.Servers]);
            return inventory with { Cluster = await Admin.ReadAsync() };
        }
        catch (Exception failure) when (IsFailure(failure))
        {
            Print($"Warning: the cluster is down: {failure.Reason()}");
            return inventory;
        }
    }

    public async Task<ClusterFacts> ConnectAsync(IEnumerable<Host> servers)
    {
        await RetryAsync(() => Admin.ConnectAsync([.. servers]));
        return await GateAsync(_ => null);
    }

    /// <summary>Shows the plan. False if it is empty, or not to be carried out.</summary>
    public bool Approve(Plan plan)
    {
        Reject(plan.Problems);
        if (plan.Steps.Count > 0)
            Output.Write(
                TextTable.Text(
                    ["HOST", "SSH", "PLAN"],
                    [
                        .. plan.Steps.Select(step =>
                            (IReadOnlyList<string>)[step.Host.Name, step.Host.Spec.Ssh, step.Description]
                        ),
                    ]
                )
            );
        foreach (var warning in plan.Warnings)
            Print($"Warning: {warning}");
        if (plan.Steps.Count == 0)
            Print("No host needs a change.");
        return plan.Steps.Count > 0 && Confirm();
    }

    /// <summary>Runs all, and then reports every failure.</summary>
    public async Task ForEachAsync<T>(IEnumerable<T> items, Func<T, string> name, Func<T, Task> act)
    {
        ConcurrentBag<string> failures = [];
        await Parallel.ForEachAsync(
            items,
            new ParallelOptions { MaxDegreeOfParallelism = MaxParallelHosts, CancellationToken = Token },
            async (item, _) =>
            {
                try
                {
                    await act(item);
                }
                catch (CliException failure)
                {
                    failures.Add($"{name(item)}: {failure.Message}");
                }
            }
        );
        Reject([.. failures.Order(StringComparer.Ordinal)]);
    }

    /// <summary>Waits until the cluster can do without the host.</summary>
    /// <param name="checkWorkloads">False where the step may be what repairs them.</param>
    /// <returns>The state to compare with afterwards; null for a host that is down already, and waits for nothing.</returns>
    public async Task<ClusterFacts?> BeforeRestartAsync(Inventory inventory, Host host, bool checkWorkloads)
    {
        if (!host.Facts.IsActive && !(await Hosts.InspectAsync(host.Spec)).IsActive)
            return null;
        return await GateAsync(cluster =>
            HealthGates.OfOtherServers(cluster, host)
            ?? (HealthGates.OfHost(cluster, host) is null ? OthersGate(cluster) : null)
        );

        // Not for an unhealthy host: two of those would wait for each other.
        string? OthersGate(ClusterFacts cluster) =>
            HealthGates.OfOtherNodes(cluster, inventory.Members, host)
            ?? (checkWorkloads ? DegradedWorkload(cluster) : null);
    }

    public string? DegradedWorkload(ClusterFacts cluster) =>
        !AllowDegraded && HealthGates.OfWorkloads(cluster) is { } degraded
            ? $"{degraded} (--allow-degraded accepts that)"
            : null;

    /// <summary>Waits until the host is back, and it and the workloads have stayed healthy.</summary>
    public Task<ClusterFacts> AfterRestartAsync(Host host, ClusterFacts? before, string? version = null) =>
        HealthyAsync(host, Settle, cluster =>
            HealthGates.OfSession(cluster, before, host)
            ?? (version is null ? null : HealthGates.OfVersion(cluster, host, version))
            ?? (before is null ? null : HealthGates.OfWorkloads(cluster, before))
        );

    public async Task<ClusterFacts> HealthyAsync(
        Host host,
        TimeSpan settle = default,
        Func<ClusterFacts, string?>? gate = null
    )
    {
        ClusterFacts? cluster = null;
        await WaitAsync(
            async () =>
            {
                cluster = await Admin.ReadAsync();
                return HealthGates.OfHost(cluster, host)
                    ?? gate?.Invoke(cluster)
                    ?? (await Hosts.InspectAsync(host.Spec)).Failure;
            },
            settle
        );
        return cluster!; // the gate has opened
    }

    public async Task<ClusterFacts> GateAsync(Func<ClusterFacts, string?> gate)
    {
        ClusterFacts? cluster = null;
        await WaitAsync(async () => gate(cluster = await Admin.ReadAsync()));
        return cluster!; // the gate has opened
    }

    /// <summary>For an idempotent call, which an election may interrupt.</summary>
    public Task RetryAsync(Func<Task> call) =>
        WaitAsync(async () =>
        {
            await call();
            return null;
        });

    /// <param name="obstacle">Null once there is none. A failed call is an obstacle too.</param>
    /// <param name="settle">For how long there must be none.</param>
    public async Task WaitAsync(Func<Task<string?>> obstacle, TimeSpan settle = default)
    {
        var began = Clock.GetTimestamp();
        long? clearSince = null;
        HashSet<string> printed = [];
        for (; ; await Task.Delay(PollInterval, Clock, Token))
        {
            string? reason;
            try
            {
                reason = await obstacle();
            }
            catch (Exception failure) when (IsFailure(failure))
            {
                reason = failure.Reason();
            }

            if (reason is null)
            {
                if (Clock.GetElapsedTime(clearSince ??= Clock.GetTimestamp()) >= settle)
                    return;
                continue;
            }

            clearSince = null;
            if (Clock.GetElapsedTime(began) >= Timeout)
                throw new CliException($"timed out after {Durations.Text(Timeout)}: {reason}");
            if (Clock.GetElapsedTime(began) >= QuietWait && printed.Add(reason))
                Print($"  waiting: {reason}");
        }
    }

    /// <summary>Stops at the first failure.</summary>
    /// <param name="advice">Further lines for the error.</param>
    public async Task InTurnAsync(
        IEnumerable<PlanStep> steps,
        Func<PlanStep, Task> act,
        Func<Host, string>? advice = null
    )
    {
        foreach (var step in steps)
        {
            Print(step);
            try
            {
                await act(step);
            }
            catch (Exception failure) when (IsFailure(failure))
            {
                throw new CliException(
                    TerminalText.Block(
                        $"""
                        stopped at {step.Host.Name}: {failure.Reason()}
                        For the cause, see `orch status`, and `journalctl -u orchd-{step.Host.Spec.MainRole}` on {step.Host.Spec.Ssh}.
                        To go on, fix it and run the same command again.
                        {advice?.Invoke(step.Host)}
                        """.TrimEnd()
                    )
                );
            }
        }
    }

    public static void Reject(IReadOnlyList<string> problems)
    {
        if (problems.Count > 0)
            throw new CliException(TerminalText.Block(string.Join("\nerror: ", problems)));
    }
}
