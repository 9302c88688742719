using System.Globalization;

namespace Orchestrator.NodeAgent.Kubelet;

/// <summary>A kernel file whose lines have a key and a number.</summary>
readonly record struct KernelTable(string[] Lines, char Separator = ' ')
{
    /// <summary>Empty if this kernel lacks the file, or if its cgroup or process has just gone.</summary>
    public static KernelTable Read(string file)
    {
        try
        {
            return new(File.Exists(file) ? File.ReadAllLines(file) : []);
        }
        catch (IOException)
        {
            return new([]);
        }
    }

    public long? this[string key] =>
        $"{key}{Separator}" is var prefix
        && Array.Find(Lines, each => each.StartsWith(prefix, StringComparison.Ordinal)) is { } line
        && long.TryParse(line.AsSpan(prefix.Length), CultureInfo.InvariantCulture, out var number)
            ? number
            : null;
}
