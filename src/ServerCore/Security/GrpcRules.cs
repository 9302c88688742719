using Orchestrator.ApiServer.Access;
using Orchestrator.Contracts.Security;

namespace Orchestrator.ServerCore.Security;

/// <summary>Who may call a gRPC method.</summary>
/// <param name="Callers">Empty for anyone, also without a credential.</param>
/// <param name="Needs">What RBAC must allow a user before the method runs.</param>
sealed record GrpcRule(Purpose[] Callers, RequestAttributes? Needs = null);

/// <summary>The rule of each gRPC method. A method that is not listed can't be called.</summary>
static class GrpcRules
{
    static readonly Purpose[] Users = [Purpose.User],
        UsersAndServers = [Purpose.User, Purpose.Server];
    static readonly RequestAttributes ListNodes = new("list", "", "nodes");

    public static GrpcRule? For(string service, string method) =>
        (service, method) switch
        {
            // These authorize each object that they read or write.
            ("Cluster", "Get" or "List" or "Watch" or "History" or "Diff" or "RemovedPods" or "Metrics") => new(Users),
            ("Cluster", "Apply" or "Delete" or "Patch" or "Transact" or "Rollback" or "Scale") => new(Users),
            ("Cluster", "Logs" or "Exec" or "Forward" or "HeldPorts") => new(Users),
            ("Access", "SetPreview" or "ListPreviews") => new(Users),
            ("Planner", "Why" or "Plan" or "ApplyPlan" or "Rebalance") => new(Users),
            ("VolumeInventory", "List" or "Adopt" or "Purge" or "PlanDelete") => new(Users),
            ("BackupContents", "Compare" or "Restore" or "ReadVolume") => new(Users),
            ("Observability", "SearchLogs" or "PurgeLogs" or "ListIncidents") => new(Users),
            ("Observability", "QueryMetrics" or "SummarizeMetrics") => new(Users),
            ("Builds", "Build") => new(Users),
            ("VolumeData", "ListBackups" or "PlanMove") => new(Users),
            ("ImageRegistry", "List" or "Get" or "ReadContent" or "Remove" or "Prune" or "Verify") => new(Users),
            ("ImageRegistry", "RevisionImages" or "Copy") => new(Users),

            ("ImageRegistry", "CreateToken") => new(Users), // it grants nothing that the caller lacks
            ("Cluster", "Version") => new(Users, RequestAttributes.ForPath("get", "/version")),
            ("Cluster", "CustomKinds") => new(Users, RequestAttributes.ForPath("get", "/apis")),
            ("Cluster", "ImportImage") => new(Users, new("create", "orchestrator", "images")),
            ("Maintenance", "Status" or "ListMembers") => new(UsersAndServers, ListNodes),
            ("ClusterBackups", "GetStatus") or ("Risks", "Assess") => new(Users, ListNodes),
            ("Access", "GetAuthorityStatus") => new(Users, ListNodes),

            // Each of these leads to every Secret, or can take the cluster down.
            ("Access", "CreateToken" or "ListTokens" or "RevokeToken" or "RotateAuthority") => new(
                Users,
                RequestAttributes.Everything
            ),
            ("ClusterBackups", "Schedule" or "Start" or "Suspend" or "List" or "Activate" or "RestoreMount") => new(
                Users,
                RequestAttributes.Everything
            ),
            ("Access", "ConfirmUsers") => new(Users, RequestAttributes.Everything),
            ("Access", "AddUser" or "ListUsers" or "RevokeUser") => new(Users, RequestAttributes.Everything),
            ("Maintenance", "AddMember" or "PromoteMember" or "RemoveMember" or "Backup") => new(
                UsersAndServers,
                RequestAttributes.Everything
            ),
            ("Maintenance", "RotateEncryptionKey" or "PurgeSecret") => new(
                UsersAndServers,
                RequestAttributes.Everything
            ),

            // Alerts describe every namespace, and a receiver makes servers send requests.
            ("Alerting", "Check") => new(Users), // it authorizes each problem
            ("Alerting", _) => new(Users, RequestAttributes.Everything),

            ("Nodes", _) => new([Purpose.Agent, Purpose.Server]),
            ("Routes" or "NetworkMembers", _) => new([Purpose.Ingress, Purpose.Server]),
            ("Peer", _) or ("Maintenance", "ExchangeKeys") => new([Purpose.Server]),
            ("Certificates", "Renew" or "Follow") => new(Enum.GetValues<Purpose>()),
            ("Joining", "GetAuthority" or "Join") => new([]), // the request has a join token
            ("Joining", "Recover") => new([]), // the request is signed with a member's key
            _ => null,
        };
}
