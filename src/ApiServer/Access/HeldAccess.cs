using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Access;

/// <summary>What one request was allowed, so that a stream can end when that no longer holds.</summary>
/// <param name="isCredentialValid">Null if the credential does not depend on the state or the time.</param>
public sealed class HeldAccess(Func<ClusterState, bool>? isCredentialValid)
{
    /// <summary>The kinds on which a decision depends.</summary>
    public static IReadOnlyList<string> Kinds { get; } =
    [
        Namespace.KindName,
        RbacPolicy.Role,
        RbacPolicy.RoleBinding,
        RbacPolicy.ClusterRole,
        RbacPolicy.ClusterRoleBinding,
    ];

    readonly Lock _lock = new();
    readonly Dictionary<(Caller Caller, RequestAttributes Access), string?> _namespaceUids = [];

    /// <summary>The objects of <see cref="Kinds"/> under which all was last allowed. A watch asks for each event.</summary>
    object?[] _verified = [];

    public void Add(ClusterState state, Caller caller, RequestAttributes access)
    {
        lock (_lock)
        {
            _namespaceUids.TryAdd((caller, access), UidOf(state, access.Namespace));
            _verified = [];
        }
    }

    public bool Holds(ClusterState state)
    {
        if (isCredentialValid?.Invoke(state) == false)
            return false;
        lock (_lock)
        {
            if (_namespaceUids.Count == 0 || IsVerified(state))
                return true;
            foreach (var ((caller, access), uid) in _namespaceUids)
            {
                // Rights in a later namespace of the same name are another tenant's.
                var needed = uid == UidOf(state, access.Namespace) ? access : access with { Namespace = "" };
                if (!Authorization.Allows(state, caller, needed))
                    return false;
            }

            _verified = [.. Kinds.Select(kind => state.Objects.GetValueOrDefault(kind))];
            return true;
        }
    }

    /// <summary>For a watch, before each revision: the loop that ends streams may be a moment late.</summary>
    /// <exception cref="ApiMachinery.Errors.ApiException">401.</exception>
    public void Require(ClusterState state)
    {
        if (!Holds(state))
            throw Authorization.Unauthorized("the access with which this request began has been withdrawn");
    }

    bool IsVerified(ClusterState state)
    {
        for (var i = 0; i < _verified.Length; i++)
        {
            if (!ReferenceEquals(_verified[i], state.Objects.GetValueOrDefault(Kinds[i])))
                return false;
        }

        return _verified.Length > 0;
    }

    static string? UidOf(ClusterState state, string @namespace) =>
        state.Find(new(Namespace.KindName, "", @namespace))?.Metadata.Uid;
}
