namespace Orchestrator.ApiMachinery.Schemas;

/// <summary>The embedded output of eng/SchemaExtractor.</summary>
static class GeneratedTable
{
    /// <summary>The text after the comment in the first line.</summary>
    public static string Read(string name)
    {
        using var reader = new StreamReader(typeof(GeneratedTable).Assembly.GetManifestResourceStream(name)!); // embedded by the project file
        reader.ReadLine();
        return reader.ReadToEnd();
    }
}
