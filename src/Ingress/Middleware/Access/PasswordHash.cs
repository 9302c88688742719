using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;

namespace Orchestrator.Ingress.Middleware.Access;

/// <summary>The password hashes that nginx reads from an htpasswd file.</summary>
[SuppressMessage("Security", "CA5350", Justification = "the formats prescribe SHA-1")]
[SuppressMessage("Security", "CA5351", Justification = "the format prescribes MD5")]
static class PasswordHash
{
    const string Apr1 = "$apr1$";
    const int Sha1Bytes = 20;

    /// <summary>Null if the hash needs <paramref name="crypt"/>, and there is none.</summary>
    public static bool? Matches(string hash, byte[] password, SystemCrypt? crypt)
    {
        var (scheme, rest) =
            hash.StartsWith('{') && hash.IndexOf('}') is > 0 and var end ? (hash[..++end], hash[end..]) : ("", hash);
        var (stored, computed) = scheme switch
        {
            "{PLAIN}" => (Encoding.UTF8.GetBytes(rest), password),
            "{SHA}" or "{SSHA}" when FromBase64(rest) is { Length: >= Sha1Bytes } raw => (
                raw[..Sha1Bytes],
                SHA1.HashData([.. password, .. raw[Sha1Bytes..]])
            ),
            _ => (
                Encoding.UTF8.GetBytes(hash),
                hash.StartsWith(Apr1, StringComparison.Ordinal) ? HashApr1(password, hash) : crypt?.Hash(password, hash)
            ),
        };
        if (computed is null && crypt is null)
            return null;
        return computed is not null && CryptographicOperations.FixedTimeEquals(stored, computed);
    }

    static byte[]? FromBase64(string text)
    {
        var bytes = new byte[text.Length];
        return Convert.TryFromBase64String(text, bytes, out var length) ? bytes[..length] : null;
    }

    /// <summary>Apache's variant of md5crypt, which is the default of htpasswd and which crypt(3) lacks.</summary>
    static byte[] HashApr1(byte[] password, string hash)
    {
        const string Digits = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
        var salt = Encoding.UTF8.GetBytes(hash[Apr1.Length..].Split('$')[0]).Take(8).ToArray();
        var alternate = MD5.HashData([.. password, .. salt, .. password]);
        List<byte> first = [.. password, .. Encoding.ASCII.GetBytes(Apr1), .. salt];
        first.AddRange(password.Select((_, i) => alternate[i % alternate.Length]));
        for (var bits = password.Length; bits > 0; bits >>= 1)
            first.Add((bits & 1) == 1 ? (byte)0 : password[0]);
        var sum = MD5.HashData([.. first]);
        for (var round = 0; round < 1000; round++)
        {
            var isOdd = round % 2 == 1;
            sum = MD5.HashData([
                .. isOdd ? password : sum,
                .. round % 3 == 0 ? [] : salt,
                .. round % 7 == 0 ? [] : password,
                .. isOdd ? sum : password,
            ]);
        }

        StringBuilder text = new($"{Apr1}{Encoding.UTF8.GetString(salt)}$");
        foreach (
            var group in (int[][])
                [
                    [0, 6, 12],
                    [1, 7, 13],
                    [2, 8, 14],
                    [3, 9, 15],
                    [4, 10, 5],
                    [11],
                ]
        )
        {
            var value = group.Aggregate(0, (bits, at) => (bits << 8) | sum[at]);
            for (var i = 0; i <= group.Length; i++, value >>= 6)
                text.Append(Digits[value & 63]);
        }

        return Encoding.UTF8.GetBytes(text.ToString());
    }
}
