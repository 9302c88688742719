namespace Orchestrator.ControlPlane.Tests.Store;

static class Bit
{
    /// <summary>What a disk does by itself.</summary>
    public static void Flip(string file, long offset)
    {
        using var opened = File.Open(file, FileMode.Open, FileAccess.ReadWrite);
        opened.Position = offset;
        var value = opened.ReadByte();
        opened.Position = offset;
        opened.WriteByte((byte)(value ^ 0x10));
    }
}
