using System.Globalization;

namespace Orchestrator.Model.Values;

public static class ByteSize
{
    /// <summary>Sizes as people read them: 512 B, 1.5 MiB.</summary>
    public static string Text(long bytes)
    {
        string[] units = ["B", "KiB", "MiB", "GiB", "TiB"];
        var unit = Math.Min((int)long.Log2(Math.Max(bytes, 1)) / 10, units.Length - 1);
        return string.Create(CultureInfo.InvariantCulture, $"{bytes / Math.Pow(1024, unit):0.#} {units[unit]}");
    }
}
