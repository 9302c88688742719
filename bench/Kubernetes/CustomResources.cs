using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.Bench;

/// <summary>Objects of a CRD with a schema, a default and printer columns. Clients send and watch these in JSON.</summary>
static class CustomResources
{
    const int Count = 2000;
    const string Databases = $"/apis/example.com/v1/namespaces/{ApiLoad.Namespace}/databases";

    const string Definition = """
        {
          "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
          "metadata": {"name": "databases.example.com"},
          "spec": {
            "group": "example.com", "scope": "Namespaced", "names": {"kind": "Database", "plural": "databases"},
            "versions": [{
              "name": "v1", "served": true, "storage": true,
              "additionalPrinterColumns": [
                {"name": "Replicas", "type": "integer", "jsonPath": ".spec.replicas"},
                {"name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp"}
              ],
              "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": {
                "type": "object", "required": ["engine"],
                "properties": {
                  "engine": {"type": "string", "enum": ["postgres", "mysql"]},
                  "replicas": {"type": "integer", "minimum": 1},
                  "port": {"type": "integer", "default": 5432},
                  "users": {"type": "array", "items": {"type": "string", "pattern": "^[a-z]+$"}},
                  "settings": {"type": "object", "additionalProperties": {"type": "string"}}
                }
              }}}}
            }]
          }
        }
        """;

    public static async IAsyncEnumerable<Row> MeasureAsync(Machine machine)
    {
        await machine.CreateNamespaceAsync(ApiLoad.Namespace);
        await machine.Api.PostAsync("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", Definition);
        await Task.Delay(TimeSpan.FromSeconds(6)); // Kubernetes delays creates for a CRD's first five seconds
        var load = new ApiLoad(machine, ApiLoad.Clients, Count);
        yield return await load.MeasureAsync("custom resources: creates", "POST", ApiClient.Json, number =>
            (Databases, Database(number, 1))
        );
        yield return await load.MeasureAsync(
            "custom resources: server-side applies",
            "PATCH",
            ApiClient.ApplyPatch,
            number => ($"{Databases}/db-{number}{ApiLoad.ApplyQuery}", Database(number, 2))
        );
        yield return await Row.MedianAsync(RealClients.Repeats, () =>
            new RealClients(machine).KubectlAsync(
                "custom resources: `kubectl get`, 2,000",
                Count + 1,
                "get",
                "databases"
            )
        );
        yield return new(
            "custom resources: events to 1,000 watchers",
            await load.WatchesAsync(Databases, "db-0"),
            "/s"
        );
    }

    static string Database(int number, int replicas) =>
        $$"""
            {
              "apiVersion": "example.com/v1", "kind": "Database",
              "metadata": {"name": "db-{{number}}", "labels": {"app": "shop"} },
              "spec": {
                "engine": "postgres", "replicas": {{replicas}}, "users": ["shop", "reports"],
                "settings": {"max_connections": "200", "shared_buffers": "1GB"}
              }
            }
            """;
}
