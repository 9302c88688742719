using System.Text.Json.Serialization;
using Orchestrator.ServerCore.Peering;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.ServerCore;

[JsonSerializable(typeof(AuthorityRecord))]
[JsonSerializable(typeof(ClusterIdentity.Attachment))]
[JsonSerializable(typeof(MemberRecord))]
[JsonSerializable(typeof(ServerInfo))]
[JsonSerializable(typeof(TokenRecord))]
[JsonSerializable(typeof(UserRecord))]
[JsonSerializable(typeof(WireGuardRecord))]
sealed partial class ServerJson : JsonSerializerContext;
