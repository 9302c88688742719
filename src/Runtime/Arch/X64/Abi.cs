namespace Orchestrator.Runtime.Arch.X64;

/// <summary>The open(2) flags and the struct stat of x86-64. The agent compiles this file too.</summary>
static class Abi
{
    public const int ODirectory = 0x10000;
    public const int ONofollow = 0x20000;

    public const int StatBytes = 144;
    public const int StatInode = 8;
    public const int StatMode = 24;
    public const int StatUid = 28;
    public const int StatGid = 32;
    public const int StatDevice = 40;
    public const int StatSize = 48;
}
