using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.ServerSideApply;

namespace Orchestrator.ApiMachinery.Tests;

static class TrackedObjects
{
    extension(FieldTracking)
    {
        /// <summary>For objects that have their entries, as those of kube-apiserver do.</summary>
        public static JsonObject Apply(
            JsonObject? live,
            JsonObject applied,
            ResourceDefinition resource,
            FieldOwner owner,
            bool force
        )
        {
            var bare = live is null ? null : ManagedFields.Write(live, []);
            var (merged, owners) = FieldTracking.Apply(
                bare,
                new FieldOwners(ManagedFields.Read(live)),
                applied,
                resource,
                owner,
                force
            );
            return ManagedFields.Replace(merged, owners.Entries);
        }
    }
}
