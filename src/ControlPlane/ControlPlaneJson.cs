using System.Text.Json.Serialization;
using Orchestrator.ControlPlane.Nodes;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.ControlPlane;

[JsonSerializable(typeof(SeenRevisions))]
[JsonSerializable(typeof(List<NetworkMember>))]
sealed partial class ControlPlaneJson : JsonSerializerContext;
