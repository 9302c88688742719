using System.Reflection;

namespace Orchestrator.Daemon.Edge;

/// <summary>The runtime loads an assembly at its first use. After an upgrade that would be another release's file, or none.</summary>
static class AssemblyPreload
{
    /// <summary>Loads everything that the loaded assemblies refer to, directly or not.</summary>
    public static void Run()
    {
        // orchd refers to the control plane, which never runs here, and the two facades to the whole framework.
        HashSet<string?> seen = ["orchd", "netstandard", "mscorlib"];
        Stack<Assembly> pending = new(
            AppDomain
                .CurrentDomain.GetAssemblies()
                .Where(assembly => !assembly.IsDynamic && seen.Add(assembly.GetName().Name))
        );
        while (pending.TryPop(out var assembly))
        {
            foreach (var name in assembly.GetReferencedAssemblies().Where(name => seen.Add(name.Name)))
            {
                try
                {
                    pending.Push(Assembly.Load(name));
                }
                catch (FileNotFoundException)
                {
                    // The framework refers to assemblies that it ships on Windows only.
                }
            }
        }
    }
}
