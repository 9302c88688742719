using System.Security.Cryptography;
using System.Text;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile;

/// <summary>
/// A hash of the ConfigMap and Secret values that a pod reads. It is stored, keyed by <see cref="RevisionKey"/> if it
/// covers a Secret, so its input must never change.
/// </summary>
static class ConfigDigest
{
    const int DigestBytes = 16;

    public static string Of(ClusterState state, string @namespace, IEnumerable<ConfigUse> uses)
    {
        var salt = state.Find<Namespace>(Namespace.KindName, "", @namespace)?.Metadata.Uid ?? "";
        var text = new StringBuilder(salt);
        var sources = uses.Where(use => use.IsRead)
            .GroupBy(use => $"{use.Source.Kind}/{use.Source.Name}")
            .OrderBy(source => source.Key, StringComparer.Ordinal);
        foreach (var source in sources)
        {
            foreach (var (key, value) in ContentOf(state.Find(source.First().Source)))
            {
                if (source.Any(use => use.Reads(key)))
                    text.Append($"\n{source.Key}/{key}={Convert.ToBase64String(value)}");
            }
        }

        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text.ToString())).AsSpan(..DigestBytes));
    }

    static IEnumerable<KeyValuePair<string, byte[]>> ContentOf(Resource? source) =>
        source switch
        {
            ConfigMap map => map.Content(),
            Secret secret => secret.Content(),
            _ => [],
        };
}
