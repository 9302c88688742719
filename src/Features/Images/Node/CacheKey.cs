using System.Security.Cryptography;
using System.Text;

namespace Orchestrator.NodeAgent.Builds;

static class CacheKey
{
    /// <summary>
    /// A hash in hexadecimal. Each part is preceded by its length, so no two lists of parts read the same.
    /// </summary>
    public static string Of(params IEnumerable<string> parts)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var part in parts)
            hash.AppendData(Encoding.UTF8.GetBytes($"{part.Length}:{part}"));
        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }
}
