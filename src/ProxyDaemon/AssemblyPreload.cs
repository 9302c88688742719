using System.Reflection;

namespace Orchestrator.ProxyDaemon;

/// <summary>The runtime loads an assembly at its first use. After an upgrade that would be another release's file, or none.</summary>
static class AssemblyPreload
{
    /// <summary>Loads all of this program's, which trimming has reduced to those that it may use.</summary>
    public static void Run()
    {
        var files = $"{AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")}".Split(Path.PathSeparator);
        foreach (var file in files.Where(each => each.StartsWith(AppContext.BaseDirectory, StringComparison.Ordinal)))
            Assembly.Load(Path.GetFileNameWithoutExtension(file));
    }
}
