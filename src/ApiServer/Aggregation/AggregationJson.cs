using System.Text.Json.Serialization;

namespace Orchestrator.ApiServer.Aggregation;

[JsonSourceGenerationOptions(System.Text.Json.JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(ApiService.Status))]
[JsonSerializable(typeof(RemoteResource[]))]
sealed partial class AggregationJson : JsonSerializerContext;
