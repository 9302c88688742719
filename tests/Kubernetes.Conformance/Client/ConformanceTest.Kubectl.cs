using Orchestrator.Testing.Clusters;

namespace Orchestrator.Kubernetes.Conformance.Client;

public abstract partial class ConformanceTest
{
    /// <param name="input">Its standard input.</param>
    /// <param name="arguments">Separated by blanks.</param>
    protected Task<ShellResult> TryKubectlAsync(string arguments, JsonNode? input = null) =>
        Shell.TryAsync(
            input?.ToJsonString(),
            Target.KubectlCommand([
                $"--namespace={Namespace}",
                $"--cache-dir={Target.Directory}/{Namespace}",
                .. arguments.Split(' '),
            ])
        );

    protected async Task<string> KubectlAsync(string arguments, JsonNode? input = null)
    {
        var result = await TryKubectlAsync(arguments, input);
        Assert.True(result.ExitCode == 0, $"kubectl {arguments}: {result.Error}");
        return result.Output;
    }
}
