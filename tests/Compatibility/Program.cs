using System.Reflection;
using System.Runtime.Loader;

namespace Orchestrator.Compatibility;

/// <summary>Lists the kinds or the gRPC definitions in a release's assemblies, for eng/release-fixtures.sh.</summary>
static class Program
{
    static int Main(string[] args)
    {
        if (args is not [("kinds" or "grpc") and var what, var directory])
        {
            Console.Error.WriteLine("usage: Compatibility kinds|grpc DIRECTORY_WITH_THE_PROGRAMS");
            return 2;
        }

        // A context of its own, since this tree's assemblies have the same names.
        var release = new AssemblyLoadContext("release");
        var model = release.LoadFromAssemblyPath(Path.GetFullPath("Orchestrator.Model.dll", directory));
        var contracts = release.LoadFromAssemblyPath(Path.GetFullPath("Orchestrator.Contracts.dll", directory));
        foreach (var line in what == "kinds" ? KindsIn(model) : GrpcDefinitions.In(contracts))
            Console.WriteLine(line);
        return 0;
    }

    /// <summary>One line per kind: name, API version, plural, short names.</summary>
    static IEnumerable<string> KindsIn(Assembly model)
    {
        var all = model
            .GetType(typeof(Model.Kinds).FullName!, throwOnError: true)!
            .GetProperty(nameof(Model.Kinds.All))!;
        foreach (var kind in (IEnumerable<dynamic>)all.GetValue(null)!)
        {
            string[] words = [kind.Name, kind.ApiVersion, kind.Plural, .. (IEnumerable<string>)kind.ShortNames];
            yield return string.Join(' ', words);
        }
    }
}
