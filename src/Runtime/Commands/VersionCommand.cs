using System.Reflection;

namespace Orchestrator.Runtime.Commands;

/// <summary>`--version`, as callers of runc parse it; the last line is crun's, by which its callers know what a build can do.</summary>
static class VersionCommand
{
    const string Features = "+SYSTEMD +APPARMOR +CAP +SECCOMP +EBPF";

    public static int Run()
    {
        var version = typeof(VersionCommand).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion;
        // Filled in after the build by stamp_commit in eng/sources.sh.
        var commit = System.Text.Encoding.UTF8.GetString("orch-commit=______________________________________________"u8).Split('=', '_')[1];
        Log.Print($"{HelpCommand.Program} version {version}\ncommit: {(commit.Length > 0 ? commit : "unknown")}\nspec: {SpecCommand.OciVersion}\n{Features}\n");
        return 0;
    }
}
