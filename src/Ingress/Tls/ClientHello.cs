using System.Buffers;
using System.Buffers.Binary;
using System.Net.Security;
using System.Security.Authentication;
using Microsoft.AspNetCore.Connections;
using Yarp.ReverseProxy.Utilities.Tls;

namespace Orchestrator.Ingress.Tls;

/// <summary>What the first TLS record of a connection says, read without consuming it.</summary>
/// <param name="OffersAead">The handshake ends with an AEAD suite of .NET's default list, whatever the site's key.</param>
sealed record ClientHello(string ServerName, bool OffersAead)
{
    const int HeaderBytes = 5;
    const byte Handshake = 22;

    /// <returns>Null if it is none, or spans records. The handshake then reads it by itself.</returns>
    public static async ValueTask<ClientHello?> PeekAsync(ConnectionContext connection, CancellationToken cancel)
    {
        while (true)
        {
            var read = await connection.Transport.Input.ReadAsync(cancel);
            var hello = Parse(read.Buffer, out var needsMore);
            var waits = needsMore && !read.IsCompleted;
            connection.Transport.Input.AdvanceTo(read.Buffer.Start, waits ? read.Buffer.End : read.Buffer.Start);
            if (!waits)
                return hello;
        }
    }

    static ClientHello? Parse(ReadOnlySequence<byte> buffer, out bool needsMore)
    {
        needsMore = buffer.Length < HeaderBytes;
        if (needsMore)
            return null;
        Span<byte> header = stackalloc byte[HeaderBytes];
        buffer.Slice(0, HeaderBytes).CopyTo(header);
        var length = HeaderBytes + BinaryPrimitives.ReadUInt16BigEndian(header[3..]);
        needsMore = header[0] == Handshake && buffer.Length < length;
        if (needsMore || header[0] != Handshake)
            return null;
        TlsFrameHelper.TlsFrameInfo info = default;
        if (!TlsFrameHelper.TryGetFrameInfo(buffer.Slice(0, length).ToArray(), ref info))
            return null;
        var suites = info.TlsCipherSuites.Span;
        return new ClientHello(
            info.TargetName ?? "",
            info.SupportedVersions.HasFlag(SslProtocols.Tls13)
                || (
                    Has(suites, TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384)
                    && Has(suites, TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384)
                )
        );

        static bool Has(ReadOnlySpan<TlsCipherSuite> suites, TlsCipherSuite suite) =>
            System.Runtime.InteropServices.MemoryMarshal.Cast<TlsCipherSuite, ushort>(suites).Contains((ushort)suite);
    }
}
