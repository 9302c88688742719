using System.Runtime.InteropServices;

namespace Orchestrator.Runtime.Tests;

/// <summary>A test of the calls of 32-bit programs: skipped, and said so, on a host whose kernel takes none.</summary>
[AttributeUsage(AttributeTargets.Method)]
sealed class OldCallFactAttribute : FactAttribute
{
    const int BadAddress = 14; // EFAULT

    static readonly Lazy<bool> IsTaken = new(() =>
    {
        var program = Path.GetTempFileName() + ".old";
        Build(program);
        var code = Orun.Run(program).ExitCode;
        File.Delete(program);
        return code == BadAddress;
    });

    /// <summary>An arm64 process can't make a 32-bit call, and its compiler can't build a 32-bit program: this is a whole ELF file.</summary>
    static ReadOnlySpan<uint> ArmProgram =>
    [
        0x464C457F, 0x010101, 0, 0, 0x00280002, 1, 0x100054, 52, 0, 0x05000000, 0x00200034, 1, 0, // an executable for Arm EABI 5
        1, 0, 0x100000, 0x100000, 108, 108, 5, 0x10000, // one segment, the whole file
        0xE3A00001, 0xE3A07027, 0xEF000000, // mov r0, #1; mov r7, #39; svc 0
        0xE2600000, 0xE3A07001, 0xEF000000, // neg r0, r0; mov r7, #1; svc 0
    ];

    public OldCallFactAttribute()
    {
        if (!IsTaken.Value) Skip = "this host's kernel takes no 32-bit calls";
    }

    /// <summary>Builds a program that makes mkdir's 32-bit call, with an address that leads nowhere, and exits with the error.</summary>
    public static void Build(string program)
    {
        if (RuntimeInformation.ProcessArchitecture == Architecture.Arm64)
        {
            File.WriteAllBytes(program, MemoryMarshal.AsBytes(ArmProgram));
            File.SetUnixFileMode(program, UnixFileMode.UserRead | UnixFileMode.UserExecute);
            return;
        }

        File.WriteAllText(program + ".c", """
            int main(void) { int r; __asm__ volatile("int $0x80" : "=a"(r) : "a"(39), "b"(1), "c"(0) : "memory"); return -r; }
            """);
        Orun.Run("/usr/bin/gcc", "-static", "-o", program, program + ".c").Succeeds();
        File.Delete(program + ".c");
    }
}
