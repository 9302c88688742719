using System.Text.Json.Nodes;
using Orchestrator.ApiServer.Tests.Differential;
using Orchestrator.Testing.Kubernetes;
using static Orchestrator.ApiServer.Tests.CustomResources.TestCrds;

namespace Orchestrator.ApiServer.Tests.CustomResources;

static class CrdComparisons
{
    /// <summary>Creates a definition on both servers. Only the real one needs time to serve it.</summary>
    public static async Task DefineAsync(this Comparison both, string crd)
    {
        var spec = (await both.SendAsync("POST", CrdPath, crd)).Succeeded()["spec"]!; // it was accepted
        var version = spec["versions"]?.AsArray().First(each => each?.At("served") == "true")?["name"];
        await both.UntilAsync($"/apis/{spec["group"]}/{version}/{spec.At("names.plural")}", list => list.Code == 200);
    }

    /// <summary>The warnings, and the type and field of each cause. Upstream adds causes without a field as remarks.</summary>
    public static string CausesAndWarnings(ApiResponse response) =>
        string.Join(
            "; ",
            (response.Body["details"]?["causes"] as JsonArray ?? [])
                .Where(cause => cause?.At("field") is not (null or "<nil>"))
                .Select(cause => $"{cause?["reason"]} {cause?["field"]}")
                .Concat(response.Code < 300 ? response.Warnings : [])
                .Distinct()
                .Order(StringComparer.Ordinal)
        );
}
