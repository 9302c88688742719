using System.Reflection;
using System.Runtime.Loader;
using Orchestrator.ApiMachinery.Registry;

namespace Orchestrator.Compatibility;

/// <summary>The steps of eng/release-fixtures.sh that use a release's assemblies.</summary>
static class Program
{
    static async Task<int> Main(string[] args)
    {
        if (args is ["formats", var programs, var work])
        {
            await Recording.FormatWriter.RunWithReleaseAsync(programs, work);
            return 0;
        }

        if (args is not [("kinds" or "grpc") and var what, var directory])
        {
            Console.Error.WriteLine(
                "usage: Compatibility kinds PROGRAMS | grpc PROGRAMS | formats PROGRAMS WORK_DIRECTORY"
            );
            return 2;
        }

        // A context of its own, since this tree's assemblies have the same names.
        var release = new AssemblyLoadContext("release");
        var model = release.LoadFromAssemblyPath(Path.GetFullPath("Orchestrator.Model.dll", directory));
        var contracts = release.LoadFromAssemblyPath(Path.GetFullPath("Orchestrator.Contracts.dll", directory));
        foreach (
            var line in what == "kinds"
                ? KindsIn(model, (object?)Registry(release, directory))
                : GrpcDefinitions.In(contracts)
        )
            Console.WriteLine(line);
        return 0;
    }

    /// <summary>Null for release 8d8d701, whose model has the names of kinds itself.</summary>
    static dynamic? Registry(AssemblyLoadContext release, string directory) =>
        Path.GetFullPath("Orchestrator.ApiMachinery.dll", directory) is var path && File.Exists(path)
            ? release
                .LoadFromAssemblyPath(path)
                .GetType(typeof(BuiltInResources).FullName!, throwOnError: true)!
                .GetProperty(nameof(BuiltInResources.Registry))!
                .GetValue(null)
            : null;

    /// <summary>One line per kind with a record: name, API version, plural, short names.</summary>
    static IEnumerable<string> KindsIn(Assembly model, dynamic? registry)
    {
        var all = model
            .GetType(typeof(Model.Kinds).FullName!, throwOnError: true)!
            .GetProperty(nameof(Model.Kinds.All))!;
        foreach (var kind in (IEnumerable<dynamic>)all.GetValue(null)!)
        {
            var names = registry is null ? kind : registry.FindByStorageName(kind.Name);
            if (names is null)
                continue;
            string[] words = [kind.Name, kind.ApiVersion, names.Plural, .. (IEnumerable<string>)names.ShortNames];
            yield return string.Join(' ', words);
        }
    }
}
