using System.Diagnostics;
using System.Reflection;
using Xunit.Sdk;

namespace Orchestrator.Runtime.Tests;

/// <summary>
/// Runs tests in an emulated machine (deploy/qemu/arm64.sh), which has no SDK for <c>dotnet test</c>. Each argument is
/// the start of a Class.Method. A skipped test fails the run, and so does an argument that selects nothing.
/// </summary>
static class StandaloneRunner
{
    static async Task<int> Main(string[] prefixes)
    {
        List<bool> results = [];
        foreach (var test in prefixes.SelectMany(Find).ToList())
        {
            var rows = test.GetCustomAttributes<DataAttribute>().SelectMany(data => data.GetData(test));
            foreach (var arguments in rows.DefaultIfEmpty([]))
                results.Add(await RunAsync(test, arguments));
        }

        Console.WriteLine($"{results.Count(passed => passed)} passed, {results.Count(passed => !passed)} failed");
        return results.Count == 0 || results.Contains(false) ? 1 : 0;
    }

    static string NameOf(MethodInfo test) => $"{test.ReflectedType!.Name}.{test.Name}";

    static List<MethodInfo> Find(string prefix)
    {
        var tests = typeof(StandaloneRunner)
            .Assembly.GetExportedTypes()
            .SelectMany(type => type.GetMethods())
            .Where(test => NameOf(test).StartsWith(prefix, StringComparison.Ordinal))
            .Where(test => test.IsDefined(typeof(FactAttribute)))
            .ToList();
        return tests.Count > 0 ? tests : throw new ArgumentException($"no test's name starts with {prefix}");
    }

    static async Task<bool> RunAsync(MethodInfo test, object[] arguments)
    {
        var name = $"{NameOf(test)}({string.Join(", ", arguments)})".ReplaceLineEndings(" ");
        var clock = Stopwatch.StartNew();
        try
        {
            if (test.GetCustomAttribute<FactAttribute>()!.Skip is { } reason)
                throw new InvalidOperationException($"skipped: {reason}");
            var instance = Activator.CreateInstance(test.ReflectedType!);
            using (instance as IDisposable)
            {
                if (test.Invoke(instance, BindingFlags.DoNotWrapExceptions, null, arguments, null) is Task running)
                    await running;
            }

            Console.WriteLine($"ok {clock.Elapsed.TotalSeconds, 3:0} s  {name}");
            return true;
        }
        catch (Exception failure)
        {
            Console.WriteLine($"FAILED {name}\n{failure}");
            return false;
        }
    }
}
