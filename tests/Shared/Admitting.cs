using System.Text;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.Model.State;

namespace Orchestrator.Testing;

/// <summary>The pure stages of the request pipeline, for tests that have no store.</summary>
static class Admitting
{
    /// <summary>What <c>orch apply</c> of these JSON objects would write.</summary>
    public static Decision Apply(
        ClusterState state,
        IEnumerable<string> objects,
        Func<string> newUid,
        params IAdmissionPlugin[] plugins
    )
    {
        var draft = new Draft(state, BuiltInResources.Registry, Origin.Orch, DateTimeOffset.UnixEpoch)
        {
            Caller = new Caller("admin", [Caller.Administrators]),
        };
        ManifestWrites.Apply(draft, [.. objects.Select(each => (ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(each))]);
        return AdmissionChain.Admit(draft, new AdmissionContext(newUid) { Plugins = plugins });
    }
}
