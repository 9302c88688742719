namespace Orchestrator.ApiServer.Tests;

/// <summary>Small objects in JSON, and where they are served.</summary>
static class Samples
{
    public const string ConfigMaps = "/api/v1/namespaces/default/configmaps";
    public const string Pods = "/api/v1/namespaces/default/pods";
    public const string Deployments = "/apis/apps/v1/namespaces/default/deployments";

    public static string ConfigMap(string name, string value = "1", string metadata = "") =>
        $$"""{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"{{name}}"{{metadata}} },"data":{"key":"{{value}}"} }""";

    public static string Pod(string name, string spec = "") =>
        $$"""{"apiVersion":"v1","kind":"Pod","metadata":{"name":"{{name}}","labels":{"app":"web"} },"spec":{{PodSpec(spec)}} }""";

    public static string Deployment(string name, string podSpec = "") =>
        $$"""
            {"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"{{name}}"},
             "spec":{"selector":{"matchLabels":{"app":"web"} },"template":{"metadata":{"labels":{"app":"web"} },"spec":{{PodSpec(
                podSpec
            )}} } } }
            """;

    static string PodSpec(string more) => $$"""{"containers":[{"name":"main","image":"web:1"}]{{more}} }""";
}
