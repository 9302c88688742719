using Orchestrator.ApiServer.Access;
using Orchestrator.Contracts.Security;

namespace Orchestrator.ServerCore.Security;

/// <summary>Who may call a gRPC method.</summary>
/// <param name="Callers">Empty for anyone, also without a credential.</param>
/// <param name="Needs">What RBAC must allow a user before the method runs.</param>
sealed record GrpcRule(Purpose[] Callers, RequestAttributes? Needs = null)
{
    /// <summary>For a method that authorizes each object that it reads or writes.</summary>
    public static GrpcRule AnyUser { get; } = new([Purpose.User]);

    public static GrpcRule NodeViewers { get; } = new([Purpose.User], new("list", "", "nodes"));

    public static GrpcRule Administrators { get; } = new([Purpose.User], RequestAttributes.Everything);
}

/// <summary>The rule of each of the core's gRPC methods. A method that is not listed can't be called.</summary>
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

            ("Cluster", "Version") => new(Users, RequestAttributes.ForPath("get", "/version")),
            ("Cluster", "CustomKinds") => new(Users, RequestAttributes.ForPath("get", "/apis")),
            ("Cluster", "ImportImage") => new(Users, new("create", "orchestrator", "images")),
            ("Maintenance", "Status" or "ListMembers") => new(UsersAndServers, ListNodes),
            ("Access", "GetAuthorityStatus") => new(Users, ListNodes),

            // Each of these leads to every Secret, or can take the cluster down.
            ("Access", "CreateToken" or "ListTokens" or "RevokeToken" or "RotateAuthority") => new(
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

            ("Nodes", _) => new([Purpose.Agent, Purpose.Server]),
            ("Routes" or "NetworkMembers", _) => new([Purpose.Ingress, Purpose.Server]),
            ("Peer", _) or ("Maintenance", "ExchangeKeys") => new([Purpose.Server]),
            ("Certificates", "Renew" or "Follow") => new(Enum.GetValues<Purpose>()),
            ("Joining", "GetAuthority" or "Join") => new([]), // the request has a join token
            ("Joining", "Recover") => new([]), // the request is signed with a member's key
            _ => null,
        };
}
