namespace Orchestrator.Runtime.Arch.Arm64;

/// <summary>The open(2) flags and the struct stat of arm64. The agent compiles this file too.</summary>
static class Abi
{
    public const int ODirectory = 0x4000;
    public const int ONofollow = 0x8000;

    public const int StatBytes = 128;
    public const int StatInode = 8;
    public const int StatMode = 16;
    public const int StatUid = 24;
    public const int StatGid = 28;
    public const int StatDevice = 32;
    public const int StatSize = 48;
}
