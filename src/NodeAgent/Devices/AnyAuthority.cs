using System.Text;

namespace Orchestrator.NodeAgent.Devices;

/// <summary>
/// Decodes any :authority as a valid host name. Go's gRPC sends the socket's path there, which Kestrel rejects before
/// any middleware runs.
/// </summary>
sealed class AnyAuthority : Encoding
{
    public static Encoding? For(string header) => header == ":authority" ? new AnyAuthority() : null;

    public override int GetMaxCharCount(int byteCount) => byteCount;

    public override int GetCharCount(byte[] bytes, int index, int count) => count;

    public override int GetChars(byte[] bytes, int byteIndex, int byteCount, char[] chars, int charIndex)
    {
        chars.AsSpan(charIndex, byteCount).Fill('x');
        return byteCount;
    }

    public override int GetMaxByteCount(int charCount) => ASCII.GetMaxByteCount(charCount);

    public override int GetByteCount(char[] chars, int index, int count) => ASCII.GetByteCount(chars, index, count);

    public override int GetBytes(char[] chars, int charIndex, int charCount, byte[] bytes, int byteIndex) =>
        ASCII.GetBytes(chars, charIndex, charCount, bytes, byteIndex);
}
