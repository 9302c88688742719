using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Orchestrator.NodeAgent.Syscalls;

/// <summary>The calls of bpf(2) that a socket lookup program needs. Each passes union bpf_attr as 32-bit words.</summary>
static unsafe partial class Bpf
{
    const int BpfMapCreate = 0,
        BpfMapUpdateElem = 2,
        BpfProgLoad = 5,
        BpfLinkCreate = 28,
        BpfMapTypeSockmap = 15,
        BpfProgTypeSkLookup = 30,
        BpfSkLookup = 36;

    static long Number => RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? 280 : 321;

    public static SafeFileHandle CreateSocketMap(int entries) =>
        new(Call(BpfMapCreate, "map", [BpfMapTypeSockmap, sizeof(int), sizeof(long), entries]), ownsHandle: true);

    public static void Put(SafeHandle map, int key, SafeHandle socket)
    {
        long value = Descriptor(socket);
        Call(BpfMapUpdateElem, "map entry", [Descriptor(map), 0, .. Words(&key), .. Words(&value)]);
    }

    /// <returns>The link. Closing it detaches the program.</returns>
    public static SafeFileHandle AttachSocketLookup(ReadOnlySpan<ulong> code, SafeHandle networkNamespace)
    {
        const int WordsBeforeAttachType = 11; // log, kernel version, flags, name and interface
        byte noLicense = 0;
        fixed (ulong* instructions = code)
        {
            int[] load = [BpfProgTypeSkLookup, code.Length, .. Words(instructions), .. Words(&noLicense)];
            using SafeFileHandle program = new(
                Call(BpfProgLoad, "program", [.. load, .. new int[WordsBeforeAttachType], BpfSkLookup]),
                ownsHandle: true
            );
            return new(
                Call(BpfLinkCreate, "link", [Descriptor(program), Descriptor(networkNamespace), BpfSkLookup]),
                ownsHandle: true
            );
        }
    }

    public static int Descriptor(SafeHandle handle) => (int)handle.DangerousGetHandle();

    static int[] Words(void* pointer) => [(int)(long)pointer, (int)((long)pointer >> 32)];

    static int Call(int command, string target, ReadOnlySpan<int> attributes) =>
        SyscallException.Check(
            (int)Syscall(Number, command, attributes, attributes.Length * sizeof(int)),
            "bpf",
            target
        );

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static partial long Syscall(long number, long command, ReadOnlySpan<int> attributes, long size);
}
