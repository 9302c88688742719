using System.Reflection;

namespace Orchestrator.Daemon.Edge;

/// <summary>The runtime loads an assembly at its first use. After an upgrade that would be another release's file, or none.</summary>
static class AssemblyPreload
{
    /// <summary>Referred to, but only by code that never runs in the edge process. Loading them costs memory.</summary>
    internal static readonly IReadOnlyList<string> Unused =
    [
        // The agent's and the command line's.
        "Orchestrator.Oci",
        "Orchestrator.Dockerfiles",
        "Grpc.AspNetCore.Server",
        "Grpc.HealthCheck",
        "YamlDotNet",
        "Cronos",
        "System.Formats.Tar",
        "System.CommandLine",
        "Serilog.Sinks.Console",
        // For Windows.
        "Microsoft.AspNetCore.Server.HttpSys",
        "Microsoft.AspNetCore.Server.IIS",
        "Microsoft.AspNetCore.Server.IISIntegration",
        "Microsoft.AspNetCore.Server.Kestrel.Transport.NamedPipes",
        "Microsoft.Extensions.Logging.EventLog",
        "Microsoft.Win32.Registry",
        // Key rings of data protection.
        "System.Security.Cryptography.Xml",
        "System.Xml.ReaderWriter",
        "System.Xml.XDocument",
        // Parts of a web host that are chosen at its start, and were not.
        "Microsoft.AspNetCore.Authentication",
        "Microsoft.AspNetCore.Authentication.Core",
        "Microsoft.AspNetCore.Diagnostics",
        "Microsoft.AspNetCore.Http.Results",
        "Microsoft.Extensions.Configuration.Binder",
        "Microsoft.Extensions.Configuration.CommandLine",
        "Microsoft.Extensions.Configuration.UserSecrets",
        "Microsoft.Extensions.Logging.Debug",
        "Microsoft.Extensions.Logging.EventSource",
        "Microsoft.Extensions.Validation",
        "System.ComponentModel.Annotations",
        "System.ComponentModel.TypeConverter",
        "System.IO.FileSystem.Watcher",
    ];

    /// <summary>Loads everything else that the loaded assemblies refer to, directly or not.</summary>
    public static void Run()
    {
        // orchd refers to the control plane, which never runs here, and the two facades to the whole framework.
        HashSet<string?> seen = ["orchd", "netstandard", "mscorlib"];
        Stack<Assembly> pending = new(
            AppDomain
                .CurrentDomain.GetAssemblies()
                .Where(assembly => !assembly.IsDynamic && seen.Add(assembly.GetName().Name))
        );
        seen.UnionWith(Unused);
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
