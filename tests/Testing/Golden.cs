namespace Orchestrator.Testing;

/// <summary>
/// Holds output against a file that people review. <c>./test.sh --golden</c> writes the files anew: then the diff is the review.
/// </summary>
public static class Golden
{
    /// <summary>Set by <c>./test.sh --golden</c>.</summary>
    const string RewriteVariable = "ORCH_GOLDEN";

    /// <exception cref="InvalidDataException">The output differs from the file; the message has the whole diff.</exception>
    public static void Verify(string file, string actual)
    {
        if (Environment.GetEnvironmentVariable(RewriteVariable) == "1") File.WriteAllText(file, actual);
        if ((File.Exists(file) ? File.ReadAllText(file) : "") == actual) return;
        var diff = Task.Run(() => Clusters.Shell.TryAsync(actual, ["diff", "--unified", "--text", "--new-file", file, "-"])).Result;
        throw new InvalidDataException($"{file} differs; ./test.sh --golden rewrites it.\n{diff.Output}{diff.Error}");
    }
}
