using System.Text;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Store;
using Record = Orchestrator.Model.Meta.Record;

namespace Orchestrator.StoreHost;

/// <summary>What a store of records shows, each in one line of text. Names and data have none of the signs that part them.</summary>
static class StoreText
{
    /// <summary>Stands for an object that is not there.</summary>
    public const string None = "-";

    /// <summary>REVISION NAME=DATA@REVISION,...</summary>
    public static string Of(ClusterState state, string prefix = "") =>
        $"{state.Revision} {string.Join(',', state.All<Record>(Record.KindName).Where(record => record.Name.StartsWith(prefix, StringComparison.Ordinal)).Select(record => $"{record.Name}={record.Data}@{record.Metadata.ResourceVersion}"))}";

    /// <summary>REVISION AUTHOR NAME:BEFORE:AFTER,...</summary>
    public static string Of(RevisionChanges revision) =>
        $"{revision.Revision} {revision.Author} {string.Join(',', revision.Changes.Select(change => $"{change.Key.Name}:{Data(change.Before)}:{Data(change.After)}"))}";

    /// <summary>As JSON.</summary>
    public static string Of(ApplyResult result) => Encoding.UTF8.GetString(ModelJson.Encode(result));

    static string Data(Resource? resource) => resource is Record record ? record.Data : None;
}
