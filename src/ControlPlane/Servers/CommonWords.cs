using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Servers;

/// <summary>
/// While servers of several releases are in a cluster, keeps what not all of them can read out of the log. Each server says in the store which words its release has. What
/// users ask for with others is refused, until the last server is upgraded; what the cluster itself writes, which must not wait for that, goes without them.
/// </summary>
public sealed class CommonWords
{
    volatile Known _known = new(null, []);

    /// <summary>The command as all servers can read it.</summary>
    /// <exception cref="NotUnderstoodException">It can't be said, or may not be changed, so that all understand it. Nothing was written.</exception>
    public Command Fit(ClusterState state, Command command)
    {
        foreach (var (server, words) in Others(state))
        {
            var (unknown, without) = words.Read(command);
            // The cluster's own writes keep fields that the other server merely ignores: dropping them would lose stored data.
            if (unknown.Count == 0 && !MayGoWithout(command)) unknown = [.. NewlyIgnored(state, command, words)];
            if (unknown.Count == 0) continue;
            command = MayGoWithout(command) && without is not null ? without : throw new NotUnderstoodException($"{server.Name} ({server.Version})", unknown);
        }

        return command;
    }

    // A value that is stored already does not block other changes of its object.
    static IEnumerable<string> NewlyIgnored(ClusterState state, Command command, Vocabulary words) =>
        from step in command.Operations.Index()
        let resource = step.Item switch { Create create => create.Resource, Update update => update.Resource, UpdateStatus status => status.Resource, _ => null }
        where resource is not null
        from field in words.IgnoredFields(resource).Except(state.Find(resource.Key) is { } stored ? words.IgnoredFields(stored) : [])
        select $"operations[{step.Index}].resource{field.Path}";

    // What agents and controllers write is repeated by them as long as it is not as they want it; users are told.
    static bool MayGoWithout(Command command) => command.Fence is not null || command.Operations.Any(static operation => operation is OpenSession);

    List<(ServerInfo Server, Vocabulary Words)> Others(ClusterState state)
    {
        var records = state.Objects.GetValueOrDefault(Record.KindName);
        var known = _known;
        if (!ReferenceEquals(records, known.Records)) _known = known = new Known(records, [.. ServerInfo.All(state).Where(static server => server.Words is not null && server.Words != Vocabulary.Own.Id).SelectMany(Words)]);
        return known.Others;

        IEnumerable<(ServerInfo, Vocabulary)> Words(ServerInfo server) =>
            state.Find(WordsRecord.KeyOf(server.Words!)) is Record record ? [(server, WordsRecord.Read(record))] : []; // only those with words come here
    }

    sealed record Known(ObjectMap? Records, List<(ServerInfo Server, Vocabulary Words)> Others);
}

/// <summary>For those who open a store that servers of other releases may share.</summary>
public static class CommonWordsOptions
{
    /// <summary>The store writes what all its servers can read.</summary>
    public static StoreOptions UnderstoodByAll(this StoreOptions options) => options with { Fit = new CommonWords().Fit };
}
