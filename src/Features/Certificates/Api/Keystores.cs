using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Orchestrator.Reconcile.Certificates;

namespace Orchestrator.ApiServer.Certificates;

/// <summary>Writes key stores and trust stores for Java programs, as JKS and PKCS #12 (RFC 7292).</summary>
static class Keystores
{
    public static IEnumerable<(string Name, byte[] Content)> FilesOf(KeystoreSpec spec, string password, KeyPair pair)
    {
        X509Certificate2Collection chain = [],
            roots = [];
        chain.ImportFromPem(pair.Chain);
        roots.ImportFromPem(pair.Ca);
        using var key = KeyPair.ImportKey(pair.Key);
        if (spec.Extension == "jks")
        {
            var secret = Encoding.BigEndianUnicode.GetBytes(password);
            List<byte[]> trusted = [.. roots.Select((each, i) => Entry(2, i == 0 ? "ca" : $"ca-{i}", Encoded(each)))];
            var own = Entry(
                1,
                spec.Alias,
                [
                    .. Sized(Protect(key.ExportPkcs8PrivateKey(), secret)),
                    .. Int32(chain.Count),
                    .. chain.SelectMany(Encoded),
                ]
            );
            yield return ("keystore.jks", Jks([own, .. trusted], secret));
            if (roots.Count > 0)
                yield return ("truststore.jks", Jks(trusted, secret));
            yield break;
        }

        using var leaf = X509Certificate2.CreateFromPem(pair.Chain, pair.Key);
        X509Certificate2Collection all = [leaf, .. chain.Union(roots).Skip(1)];
        yield return (
            "keystore.p12",
            all.ExportPkcs12(
                spec.IsModern
                    ? Pkcs12ExportPbeParameters.Pbes2Aes256Sha256
                    : Pkcs12ExportPbeParameters.Pkcs12TripleDesSha1,
                password
            )
        );
        if (roots.Count > 0)
            yield return ("truststore.p12", Pkcs12TrustStore(roots));

        byte[] Entry(int tag, string alias, byte[] content)
        {
            var created = new byte[sizeof(long)];
            BinaryPrimitives.WriteInt64BigEndian(created, pair.NotBefore.ToUnixTimeMilliseconds());
            return [.. Int32(tag), .. Utf(alias.ToLowerInvariant()), .. created, .. content];
        }
    }

    /// <summary>Java trusts only certificates with Oracle's attribute, which .NET's export can't set. Any password opens it.</summary>
    static byte[] Pkcs12TrustStore(X509Certificate2Collection roots)
    {
        var bags = roots.Select(root =>
            Sequence(
                Oid("1.2.840.113549.1.12.10.1.3"), // certBag
                Explicit(Sequence(Oid("1.2.840.113549.1.9.22.1"), Explicit(Octets(root.RawData)))),
                Set(Sequence(Oid("2.16.840.1.113894.746875.1.1"), Set(Oid("2.5.29.37.0"))))
            )
        );
        return Sequence(Der(writer => writer.WriteInteger(3)), Data(Sequence(Data(Sequence([.. bags])))));

        static byte[] Data(byte[] content) => Sequence(Oid("1.2.840.113549.1.7.1"), Explicit(Octets(content)));

        static byte[] Explicit(byte[] content) =>
            Nested(writer => writer.PushSequence(new(TagClass.ContextSpecific, 0)), content);

        static byte[] Set(byte[] content) => Nested(writer => writer.PushSetOf(), content);
    }

    static byte[] Jks(List<byte[]> entries, byte[] password)
    {
        byte[] body =
        [
            0xfe,
            0xed,
            0xfe,
            0xed,
            .. Int32(2),
            .. Int32(entries.Count),
            .. entries.SelectMany(each => each),
        ];
        return [.. body, .. Sha1([.. password, .. "Mighty Aphrodite"u8, .. body])];
    }

    /// <summary>JKS's own cipher: a stream of chained digests of the password.</summary>
    static byte[] Protect(byte[] key, byte[] password)
    {
        var salt = RandomNumberGenerator.GetBytes(SHA1.HashSizeInBytes);
        var (block, encrypted) = (salt, new byte[key.Length]);
        for (var i = 0; i < key.Length; i++)
        {
            if (i % block.Length == 0)
                block = Sha1([.. password, .. block]);
            encrypted[i] = (byte)(key[i] ^ block[i % block.Length]);
        }

        return Sequence(
            Sequence(Oid("1.3.6.1.4.1.42.2.17.1.1"), Der(writer => writer.WriteNull())),
            Octets([.. salt, .. encrypted, .. Sha1([.. password, .. key])])
        );
    }

    [SuppressMessage("Security", "CA5350", Justification = "JKS prescribes it, and the Secret has the plain key too.")]
    static byte[] Sha1(byte[] data) => SHA1.HashData(data);

    static byte[] Encoded(X509Certificate2 certificate) => [.. Utf("X.509"), .. Sized(certificate.RawData)];

    static byte[] Utf(string text) => Sized(Encoding.UTF8.GetBytes(text))[2..];

    static byte[] Sized(byte[] data) => [.. Int32(data.Length), .. data];

    static byte[] Int32(int value)
    {
        var bytes = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(bytes, value);
        return bytes;
    }

    static byte[] Oid(string value) => Der(writer => writer.WriteObjectIdentifier(value));

    static byte[] Octets(byte[] value) => Der(writer => writer.WriteOctetString(value));

    static byte[] Sequence(params byte[][] items) => Nested(writer => writer.PushSequence(), items);

    static byte[] Nested(Func<AsnWriter, AsnWriter.Scope> open, params byte[][] items) =>
        Der(writer =>
        {
            using var scope = open(writer);
            Array.ForEach(items, each => writer.WriteEncodedValue(each));
        });

    static byte[] Der(Action<AsnWriter> write)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        write(writer);
        return writer.Encode();
    }
}
