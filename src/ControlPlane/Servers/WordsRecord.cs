using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.ServerCore.Peering;

namespace Orchestrator.ControlPlane.Servers;

/// <summary>The words of a release in the store, once for all servers that have it.</summary>
static class WordsRecord
{
    const string Prefix = "words-";

    public static ResourceKey KeyOf(string id) => new(Record.KindName, "", Prefix + id);

    /// <exception cref="System.Text.Json.JsonException">The record was not written by a server.</exception>
    public static Vocabulary Read(Record record) => Vocabulary.Parse(record.Data);

    /// <summary>What it takes to have this program's words in a state; null where they are.</summary>
    public static Operation? Put(ClusterState state) => KeyOf(Vocabulary.Own.Id) is var key && state.Find(key) is null
        ? new Create(new Record { Metadata = new ObjectMeta { Name = key.Name, Uid = key.Name }, Data = Vocabulary.Own.Text })
        : null;

    /// <summary>Takes the words of releases away that no server has.</summary>
    public static IEnumerable<Operation> Unused(ClusterState state)
    {
        var used = ServerInfo.All(state).Select(static server => server.Words).Append(Vocabulary.Own.Id).Select(static id => Prefix + id).ToHashSet(StringComparer.Ordinal);
        return state.All<Record>(Record.KindName).Where(record => record.Name.StartsWith(Prefix, StringComparison.Ordinal) && !used.Contains(record.Name)).Select(static record => new Delete(record.Key));
    }
}
