using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Orchestrator.Diagnosis;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.ControlPlane.Alerts;

/// <summary>The CA bundles with which the servers verify webhooks and aggregated APIs.</summary>
static class CaBundles
{
    static readonly Dictionary<string, string[]> Paths = new()
    {
        ["MutatingWebhookConfiguration.admissionregistration.k8s.io"] = ["webhooks", "clientConfig", "caBundle"],
        ["ValidatingWebhookConfiguration.admissionregistration.k8s.io"] = ["webhooks", "clientConfig", "caBundle"],
        ["APIService.apiregistration.k8s.io"] = ["spec", "caBundle"],
        [Crds.StorageName] = ["spec", "conversion", "webhook", "clientConfig", "caBundle"],
    };

    static readonly ConditionalWeakTable<Unstructured, Validity[]> Parsed = [];

    /// <summary>Of each object, the bundle that expires first.</summary>
    public static IEnumerable<(Unstructured Holder, Validity Validity)> In(ClusterState state) =>
        from holder in Paths.Keys.SelectMany(state.All<Resource>).OfType<Unstructured>()
        from validity in Parsed.GetValue(holder, Parse).Take(1)
        select (holder, validity);

    static Validity[] Parse(Unstructured holder)
    {
        var path = Paths[holder.Key.Kind];
        return
        [
            .. Strings(holder.Field(path[0]) ?? default, path[1..])
                .Select(Longest)
                .OfType<Validity>()
                .OrderBy(each => each.NotAfter),
        ];
    }

    static IEnumerable<string> Strings(JsonElement json, string[] path) =>
        json.ValueKind switch
        {
            JsonValueKind.Array => json.EnumerateArray().SelectMany(each => Strings(each, path)),
            JsonValueKind.Object when path is [var name, .. var rest] && json.TryGetProperty(name, out var child) =>
                Strings(child, rest),
            JsonValueKind.String when path is [] => [json.ToString()],
            _ => [],
        };

    // After a rotation a bundle also holds the old CA.
    static Validity? Longest(string bundle)
    {
        X509Certificate2Collection roots = [];
        try
        {
            roots.ImportFromPem(Encoding.UTF8.GetString(Convert.FromBase64String(bundle)));
            return roots
                .Select(each => new Validity(each.NotBefore.ToUniversalTime(), each.NotAfter.ToUniversalTime()))
                .MaxBy(each => each.NotAfter);
        }
        catch (Exception invalid) when (invalid is CryptographicException or FormatException)
        {
            return null; // it has no expiry, and the calls that fail report it
        }
        finally
        {
            foreach (var root in roots)
                root.Dispose();
        }
    }
}
