using System.Text.Json.Serialization;

namespace Orchestrator.ApiServer.DynamicAdmission;

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(Webhook[]))]
[JsonSerializable(typeof(Policy))]
[JsonSerializable(typeof(MutatingPolicy))]
[JsonSerializable(typeof(PolicyBinding))]
[JsonSerializable(typeof(WebhookResponse))]
sealed partial class AdmissionJson : JsonSerializerContext;
