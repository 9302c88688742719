using System.Net;
using System.Net.Sockets;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.SelfTests;

/// <summary>
/// A network namespace that is wired as a pod's is. Only a descriptor holds it, so it ends with the agent and leaves
/// nothing for another release to clean up.
/// </summary>
sealed class TestSandbox : IDisposable
{
    readonly SafeFileHandle _handle = KernelThread.Run(() =>
    {
        SyscallException.Check(Libc.Unshare(Libc.CloneNewnet), "unshare", "a network namespace");
        return NetworkNamespace.Open("/proc/thread-self/ns/net");
    });

    public TestSandbox(NodeNetwork network, string name, AddressRange range, IPAddress preferred)
    {
        try
        {
            Address = network.AttachTransient(name, Path, range, preferred);
        }
        catch
        {
            _handle.Dispose();
            throw;
        }
    }

    public IPAddress Address { get; }

    string Path => $"/proc/self/fd/{_handle.DangerousGetHandle()}";

    public Socket Open(SocketType type = SocketType.Stream) =>
        new NetworkNamespace(Path).Run(() => new Socket(AddressFamily.InterNetwork, type, ProtocolType.Unspecified));

    public void Dispose() => _handle.Dispose();
}
