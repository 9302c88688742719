using System.Reflection;
using System.Runtime.Loader;

namespace Orchestrator.Testing;

/// <summary>
/// Runs a scenario against a copy of a product assembly in which one name is misspelt. To the copy, a library has
/// lost the member of that name, so the product needs no test switch.
/// </summary>
static class PatchedAssembly
{
    /// <param name="name">The bytes of the name: UTF-8 in an attribute, UTF-16 in a string literal.</param>
    /// <param name="scenario">A static method.</param>
    public static Task RunAsync(Assembly product, byte[] name, Func<string, Task> scenario, string argument)
    {
        var image = File.ReadAllBytes(product.Location);
        Assert.True(image.AsSpan().IndexOf(name) >= 0, $"{product.GetName().Name} does not contain the name");
        while (image.AsSpan().IndexOf(name) is >= 0 and var at)
            image[at] = (byte)'X';

        var context = new AssemblyLoadContext("patched");
        using var stream = new MemoryStream(image);
        context.LoadFromStream(stream);
        var tests = context.LoadFromAssemblyPath(scenario.Method.Module.Assembly.Location);
        var copy = (MethodInfo)tests.ManifestModule.ResolveMethod(scenario.Method.MetadataToken)!; // the same file
        return copy.CreateDelegate<Func<string, Task>>()(argument);
    }
}
