using System.Text;
using Orchestrator.ControlPlane.Servers;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.ServerCore.Peering;
using Record = Orchestrator.Model.Meta.Record;

namespace Orchestrator.Compatibility;

/// <summary>Nothing of the Kubernetes API's storage gets into the log unnoticed while a server of 8d8d701 is a member.</summary>
public sealed class VocabularyTests
{
    const string Pod = """ "apiVersion":"v1","kind":"Pod" """;

    static readonly (string Fields, string Unknown)[] Additions =
    [
        ($$"""{{Pod}},"metadata":{"finalizers":["f"]}""", ".metadata.finalizers"),
        ($$"""{{Pod}},"metadata":{"generateName":"p-"}""", ".metadata.generateName"),
        ($$"""{{Pod}},"metadata":{"managedFields":[{}]}""", ".metadata.managedFields"),
        ($$"""{{Pod}},"metadata":{"behavior":"Kubernetes"}""", ".metadata.behavior"),
        ($$"""{{Pod}},"metadata":{"changeIndex":1}""", ".metadata.changeIndex"),
        ($$"""{{Pod}},"spec":{"serviceAccountName":"s"}""", ".spec.serviceAccountName"),
        ($$"""{{Pod}},"extra":1""", ".extra"),
        (""" "apiVersion":"v1","kind":"Event" """, " with kind=Event"),
        (""" "apiVersion":"networking.istio.io/v1","kind":"Gateway" """, " with kind=Gateway.networking.istio.io"),
    ];

    [Fact]
    public async Task The_released_vocabulary_rejects_undeclared_fields_new_kinds_and_new_metadata()
    {
        using var files = new Release("8d8d701").Extract();
        var state = (await files.OpenStoreAsync()).State;
        var words = Assert.Single(ServerInfo.All(state)).Words!;
        var released = WordsRecord.Read(Assert.IsType<Record>(state.Find(WordsRecord.KeyOf(words))));

        Assert.Empty(released.Read(Creating(Pod)).Unknown);
        Assert.Equal(["indexed"], released.Read(Creating(Pod) with { Indexed = true }).Unknown);
        foreach (var (fields, unknown) in Additions)
        {
            Assert.Equal([$"operations[0].resource{unknown}"], released.Read(Creating(fields)).Unknown);
            Assert.Empty(Vocabulary.Own.Read(Creating(fields)).Unknown);
        }
    }

    [Theory]
    [MemberData(nameof(Release.NamesAfterFirst), MemberType = typeof(Release))]
    public async Task Everything_that_a_release_stored_can_be_written_beside_its_servers(string name)
    {
        using var files = new Release(name).Extract();
        var state = (await files.OpenStoreAsync()).State;
        var servers = ClusterState.Of([.. state.All<Record>(Record.KindName)]);
        var command = new Command("r", DateTimeOffset.UnixEpoch, "test")
        {
            Operations = [.. state.Objects.Values.SelectMany(kind => kind.Values).Select(each => new Create(each))],
        };

        Assert.Same(command, new CommonWords().Fit(servers, command));
    }

    static Command Creating(string fields) =>
        new("r", DateTimeOffset.UnixEpoch, "test")
        {
            Operations = [new Create(ModelJson.DecodeResource(Encoding.UTF8.GetBytes($"{{{fields}}}")))],
        };
}
