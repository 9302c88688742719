namespace Orchestrator.ApiServer.Documents;

static class KubernetesVersion
{
    /// <summary>The Kubernetes release that is served, with a version of orchd as its build metadata.</summary>
    public static string Of(string orchd) => $"v1.34.3+orch{orchd.Replace('+', '.')}";
}
