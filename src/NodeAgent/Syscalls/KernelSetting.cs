using System.Text;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts.Native;

namespace Orchestrator.NodeAgent.Syscalls;

/// <summary>A file of /proc/sys or of a cgroup. It needs none of the locking, truncating and asking that the framework does for a file, and a pod has a dozen.</summary>
static class KernelSetting
{
    /// <exception cref="IOException">There is no such setting, or the kernel refuses the value.</exception>
    public static void Write(string path, string value)
    {
        using SafeFileHandle file = new(SyscallException.Check(Libc.Open(path, Libc.OWronly | Libc.OCloexec, 0), "open", path), ownsHandle: true);
        var bytes = Encoding.ASCII.GetBytes(value);
        SyscallException.Check((int)Libc.Write(file, bytes, (nuint)bytes.Length), "write", path);
    }
}
