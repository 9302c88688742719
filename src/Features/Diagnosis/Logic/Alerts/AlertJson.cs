using System.Text.Json.Serialization;

namespace Orchestrator.Diagnosis.Alerts;

[JsonSerializable(typeof(Alert))]
[JsonSerializable(typeof(Receiver))]
[JsonSerializable(typeof(Silence))]
sealed partial class AlertJson : JsonSerializerContext;
