using System.Collections.Concurrent;
using Orchestrator.Faults.Linearizability;
using Orchestrator.Testing;

namespace Orchestrator.Faults.Traffic;

/// <summary>
/// Clients that read, write, compare and swap a few objects through any member, one operation at a time each, and write down what they asked and were
/// answered.
/// </summary>
/// <param name="staying">How many of them stay with a member while it answers, and so go on while another one hangs. Those that wander see more of what is stale.</param>
sealed class Clients(IReadOnlyList<IMember> members, int seed, int staying = 0)
{
    /// <summary>Of the names of all objects that are read.</summary>
    public const string Prefix = "k";

    /// <summary>Few, so that clients get in each other's way.</summary>
    const int Keys = 10;

    readonly ConcurrentQueue<Operation<Transaction, Reply>> _history = new();
    long _clock;
    int _acknowledged;
    int _answered;
    int _single;

    public IReadOnlyList<Operation<Transaction, Reply>> History => [.. _history];

    public int Answered => Volatile.Read(ref _answered);

    /// <summary>How many writes were answered that they are done.</summary>
    public int Acknowledged => Volatile.Read(ref _acknowledged);

    /// <param name="rate">Operations a second of all together, at the most; null for as many as are answered.</param>
    public Task RunAsync(int count, Func<int, bool> goesOn, int? rate = null) =>
        Task.WhenAll(Enumerable.Range(0, count).Select(client => RunOneAsync(client, goesOn, TimeSpan.FromSeconds(count) / rate)));

    /// <summary>What each member shows in the end, which it is asked until it answers.</summary>
    public async Task<Operation<Transaction, Reply>[]> ReadEverywhereAsync()
    {
        var everything = new Transaction("last", [.. Enumerable.Range(0, Keys).Select(key => new Step(Verb.Read, $"{Prefix}{key}"))]);
        var last = new List<Operation<Transaction, Reply>>();
        foreach (var member in members)
        {
            var called = Interlocked.Increment(ref _clock);
            var reply = await Eventually.GetAsync(() => member.DoAsync(everything), $"{member.Name} answers a read");
            last.Add(new(-1, called, Interlocked.Increment(ref _clock), everything, reply));
        }

        return [.. last];
    }

    /// <summary>One write by a client of its own through one member; it may never be answered.</summary>
    public async Task WriteAsync(IMember member)
    {
        const int First = 2000;
        var number = Interlocked.Increment(ref _single);
        var id = $"single.{number}";
        await AskAsync(First + number, new Transaction(id, [new Step(Verb.Put, $"{Prefix}{number % Keys}", $"{id}a")]), member.DoAsync);
    }

    /// <summary>One more client, that writes many objects at a time.</summary>
    public async Task RunBulkAsync(int objects, Func<bool> goesOn)
    {
        const int Client = 1000;
        await Task.Yield();
        var random = new Random(HashCode.Combine(seed, Client));
        var verb = Verb.Create;
        for (var done = 0; goesOn(); done++)
        {
            var reply = await AskAsync(Client, new Transaction($"bulk.{done}", [.. Enumerable.Range(0, objects).Select(i => new Step(verb, $"b{i}", $"v{done}"))]), asked => DoAsync(asked, Any(random), random));
            if (reply is not null) verb = Verb.Put;
        }
    }

    async Task RunOneAsync(int client, Func<int, bool> goesOn, TimeSpan? period)
    {
        await Task.Yield();
        var random = new Random(HashCode.Combine(seed, client));
        var seen = new Dictionary<string, Held>();
        var member = Any(random);
        using var pace = period is null ? null : new PeriodicTimer(period.Value);
        for (var done = 0; goesOn(done); done++)
        {
            if (pace is not null) await pace.WaitForNextTickAsync();
            var transaction = Next($"c{client}.{done}", random, seen);
            var reply = await AskAsync(client, transaction, asked => DoAsync(asked, member, random));
            if (reply is null || client >= staying) member = Any(random);
            if (reply is not { Outcome: Outcome.Done }) continue;
            for (var i = 0; transaction.IsRead && i < reply.Values.Length; i++) seen[transaction.Steps[i].Key] = reply.Values[i];
        }
    }

    IMember Any(Random random) => members[random.Next(members.Count)];

    async Task<Reply?> AskAsync(int client, Transaction transaction, Func<Transaction, Task<Reply?>> ask)
    {
        var called = Interlocked.Increment(ref _clock);
        var reply = await ask(transaction);
        var returned = reply is null ? Operation<Transaction, Reply>.Never : Interlocked.Increment(ref _clock);
        _history.Enqueue(new(client, called, returned, transaction, reply));
        if (reply is not null) Interlocked.Increment(ref _answered);
        if (reply is { Outcome: Outcome.Done } && !transaction.IsRead) Interlocked.Increment(ref _acknowledged);
        return reply;
    }

    /// <summary>Every other write that gets no answer is tried once more, elsewhere, as the same request.</summary>
    async Task<Reply?> DoAsync(Transaction transaction, IMember member, Random random)
    {
        var reply = await member.DoAsync(transaction);
        return reply is null && !transaction.IsRead && random.Next(2) == 0 ? await Any(random).DoAsync(transaction) : reply;
    }

    static Transaction Next(string id, Random random, Dictionary<string, Held> seen)
    {
        var (key, other) = (random.Next(Keys), random.Next(Keys - 1));
        if (other >= key) other++;
        var (name, second) = ($"{Prefix}{key}", $"{Prefix}{other}");
        var swap = seen.TryGetValue(name, out var held) && held.Value is not null
            ? new Step(Verb.Swap, name, $"{id}a", held.Revision, held.Value)
            : new Step(Verb.Create, name, $"{id}a");
        return new Transaction(id, random.Next(100) switch
        {
            < 20 => [new Step(Verb.Read, name)],
            < 40 => [new Step(Verb.Read, name), new Step(Verb.Read, second)],
            < 55 => [new Step(Verb.Put, name, $"{id}a")],
            < 65 => [new Step(Verb.Create, name, $"{id}a")],
            < 70 => [new Step(Verb.Delete, name)],
            < 85 => [swap],
            _ => [swap, new Step(Verb.Put, second, $"{id}b")],
        });
    }
}
