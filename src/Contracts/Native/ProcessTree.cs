using System.Globalization;

namespace Orchestrator.Contracts.Native;

/// <summary>
/// The framework's kill of a tree reads all of /proc for each member. Twenty probes that time out every second would
/// take the machine's processors with that.
/// </summary>
static class ProcessTree
{
    const int SigKill = 9,
        SigStop = 19;

    public static void Kill(int pid)
    {
        if (Libc.Kill(pid, SigStop) != 0) // so that it starts no further child
            return;
        var children = ChildrenOf(pid);
        _ = Libc.Kill(pid, SigKill); // gone already is as good
        children.ForEach(Kill);
    }

    // Source: proc_tid_children(5).
    static List<int> ChildrenOf(int pid)
    {
        List<int> children = [];
        foreach (var thread in UnlessEnded(() => Directory.GetDirectories($"/proc/{pid}/task")))
            children.AddRange(
                UnlessEnded(() =>
                        File.ReadAllText($"{thread}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries)
                    )
                    .Select(child => int.Parse(child, CultureInfo.InvariantCulture))
            );
        return children;
    }

    static string[] UnlessEnded(Func<string[]> read)
    {
        try
        {
            return read();
        }
        catch (IOException)
        {
            return [];
        }
    }
}
