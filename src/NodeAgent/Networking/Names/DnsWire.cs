using System.Buffers.Binary;
using System.Text;
using ARSoft.Tools.Net;
using ARSoft.Tools.Net.Dns;

namespace Orchestrator.NodeAgent.Networking.Names;

/// <summary>The wire format of forwarded queries and their responses (RFC 1035, section 4.1; RFC 6891).</summary>
static class DnsWire
{
    /// <summary>Fits every path without fragments.</summary>
    const ushort UdpPayloadBytes = 1232;

    const int HeaderBytes = 12;
    const int MaxNameBytes = 255;

    /// <summary>The form that <see cref="UpstreamQuery"/> holds.</summary>
    public static string NameOf(DomainName name) =>
        string.Concat(name.Labels.Select(label => $"{(char)label.Length}{label.ToLowerInvariant()}")) + '\0';

    /// <summary>Sets AD, which asks whether the response was validated (RFC 6840, section 5.7).</summary>
    public static byte[] Encode(UpstreamQuery query, ushort id, bool edns) =>
        [
            .. BigEndian(id),
            0x01,
            (byte)(query.CheckingDisabled ? 0x30 : 0x20),
            .. new byte[] { 0, 1, 0, 0, 0, 0, 0, (byte)(edns ? 1 : 0) },
            .. Encoding.Latin1.GetBytes(query.Name),
            .. BigEndian((ushort)query.Type),
            .. BigEndian((ushort)RecordClass.INet),
            .. edns ? Opt(query.DnssecOk) : [],
        ];

    /// <summary>Null if it is malformed or belongs to another query.</summary>
    public static UpstreamResponse? Decode(ReadOnlySpan<byte> message, UpstreamQuery query, ushort id)
    {
        if (message.Length < HeaderBytes || Read16(message, 0) != id || message[2] < 0x80)
            return null;
        var response = new UpstreamResponse((ReturnCode)(message[3] & 0x0F))
        {
            IsTruncated = (message[2] & 0x02) != 0,
            IsAuthenticated = (message[3] & 0x20) != 0,
        };
        if (Read16(message, 4) != 1)
            return response.IsUsable ? null : response; // an error may leave the question out
        try
        {
            var at = HeaderBytes;
            var name = Encoding.Latin1.GetString(ReadName(message, ref at));
            if (!name.Equals(query.Name, StringComparison.OrdinalIgnoreCase) || Read16(message, at) != (int)query.Type)
                return null;
            if (response.IsTruncated)
                return response;
            at += 4;
            var answers = ReadRecords(message, ref at, Read16(message, 6));
            var authority = ReadRecords(message, ref at, Read16(message, 8));
            var additional = ReadRecords(message, ref at, Read16(message, 10));
            var opt = additional.Find(record => record.RecordType == RecordType.Opt);
            return response with
            {
                // An extended code is about our exchange with that server, not about the name.
                Code = opt?.TimeToLive >>> 24 is > 0 ? ReturnCode.ServerFailure : response.Code,
                HasEdns = opt is not null,
                Answers = answers,
                Authority = authority,
                Additional = additional.FindAll(record => record.RecordType != RecordType.Opt),
            };
        }
        catch (Exception malformed) when (malformed is ArgumentException or IndexOutOfRangeException or FormatException)
        {
            return null;
        }
    }

    static byte[] BigEndian(ushort value) => [(byte)(value >> 8), (byte)value];

    static byte[] Opt(bool dnssecOk) =>
        [0, 0, (byte)RecordType.Opt, .. BigEndian(UdpPayloadBytes), 0, 0, (byte)(dnssecOk ? 0x80 : 0), 0, 0, 0];

    static ushort Read16(ReadOnlySpan<byte> message, int at) => BinaryPrimitives.ReadUInt16BigEndian(message[at..]);

    static List<UnknownRecord> ReadRecords(ReadOnlySpan<byte> message, ref int at, int count)
    {
        List<UnknownRecord> records = [];
        while (records.Count < count)
        {
            var owner = ToDomainName(ReadName(message, ref at));
            var (type, kind) = ((RecordType)Read16(message, at), (RecordClass)Read16(message, at + 2));
            var ttl = BinaryPrimitives.ReadInt32BigEndian(message[(at + 4)..]);
            var end = at + 10 + Read16(message, at + 8);
            records.Add(new(owner, type, kind, Math.Max(0, ttl), ReadData(message[..end], at + 10, type)));
            at = end;
        }

        return records;
    }

    /// <summary>With its names expanded, since pointers hold only in their own message (RFC 3597, section 4).</summary>
    static byte[] ReadData(ReadOnlySpan<byte> message, int at, RecordType type)
    {
        var (prefixBytes, names) = (int)type switch
        {
            2 or 3 or 4 or 5 or 7 or 8 or 9 or 12 or 39 => (0, 1), // NS, MD, MF, CNAME, MB, MG, MR, PTR, DNAME
            6 or 14 or 17 => (0, 2), // SOA, MINFO, RP
            15 or 18 or 21 => (2, 1), // MX, AFSDB, RT
            33 => (6, 1), // SRV
            _ => (0, 0),
        };
        List<byte> data = [.. message.Slice(at, prefixBytes)];
        for (at += prefixBytes; names > 0; names--)
            data.AddRange(ReadName(message, ref at));
        return [.. data, .. message[at..]];
    }

    static byte[] ReadName(ReadOnlySpan<byte> message, ref int at)
    {
        List<byte> name = [];
        int? end = null;
        for (var (position, limit) = (at, at); ; )
        {
            var length = message[position];
            if (length >= 0xC0)
            {
                end ??= position + 2;
                var target = Read16(message, position) & 0x3FFF;
                position = limit = target < limit ? target : throw new FormatException("a pointer does not go back");
                continue;
            }

            name.AddRange(message.Slice(position, length + 1));
            position += length + 1;
            if (length > 63 || name.Count > MaxNameBytes)
                throw new FormatException("a name is too long");
            if (length > 0)
                continue;
            at = end ?? position;
            return [.. name];
        }
    }

    static DomainName ToDomainName(byte[] name)
    {
        List<string> labels = [];
        for (var at = 0; name[at] > 0; at += name[at] + 1)
            labels.Add(Encoding.Latin1.GetString(name, at + 1, name[at]));
        return new([.. labels]);
    }
}
