using System.Buffers;
using System.Text;

namespace Orchestrator.Ingress.Forwarding.FastPath;

/// <summary>What the parts of a head are made of, as bytes and as characters of a byte each. Source: RFC 9110, sections 5.1 and 5.5; RFC 3986, section 2.3.</summary>
static class Grammar
{
    const string Alphanumeric = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
    const string Name = "!#$%&'*+-.^_`|~" + Alphanumeric;

    // What no part of the way from here to the pod writes in any other way.
    const string Path = "-._~/" + Alphanumeric;
    const string Query = "=&?!$'()*+,:;@" + Path;

    static readonly string Value = string.Concat(Enumerable.Range(0x20, 0xff - 0x1f).Select(static code => (char)code).Where(static character => character != 0x7f).Append('\t'));

    public static readonly SearchValues<char> NameCharacters = SearchValues.Create(Name), ValueCharacters = SearchValues.Create(Value), PathCharacters = SearchValues.Create(Path), QueryCharacters = SearchValues.Create(Query), TargetCharacters = SearchValues.Create("%" + Query);

    public static readonly SearchValues<byte> NameBytes = BytesOf(Name), ValueBytes = BytesOf(Value), PathBytes = BytesOf(Path), QueryBytes = BytesOf("%" + Query), HostBytes = BytesOf("-." + Alphanumeric);

    /// <summary>Whether two digits are behind each percent sign.</summary>
    public static bool EncodesWell(ReadOnlySpan<byte> text)
    {
        while (text.IndexOf((byte)'%') is var at and >= 0)
        {
            text = text[(at + 1)..];
            if (text.Length < 2 || !char.IsAsciiHexDigit((char)text[0]) || !char.IsAsciiHexDigit((char)text[1])) return false;
        }

        return true;
    }

    static SearchValues<byte> BytesOf(string characters) => SearchValues.Create(Encoding.Latin1.GetBytes(characters));
}
