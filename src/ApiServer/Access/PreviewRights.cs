using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Access;

/// <summary>
/// What the verb <c>edit</c> on an application's <c>previews</c> allows: the role <c>edit</c> in each of them, their images,
/// and production's settings. Rules can't say that, since RBAC has no prefixes.
/// </summary>
public static class PreviewRights
{
    /// <summary>The default role that has it.</summary>
    public const string Role = "orchestrator:previewer";

    public static RequestAttributes Edit(string application) => new("edit", "orchestrator", "previews", application);

    /// <summary>Whether this is an application's deploy state, of which the caller may read only the settings.</summary>
    public static bool ShowsOnlySettings(ClusterState state, Caller caller, ResourceKey key) =>
        key.Kind == ConfigMap.KindName
        && key.Name.EndsWith(ComposeNetworks.DeployStateSuffix, StringComparison.Ordinal)
        && !Authorization.Allows(state, caller, new("get", "", "configmaps", key.Namespace, key.Name))
        && Authorization.Allows(state, caller, Edit(key.Namespace));

    /// <summary>Release 0.4 kept manifests in the binary data, with the values of variables. An annotation repeats them.</summary>
    public static ConfigMap SettingsOf(ConfigMap stored) =>
        new()
        {
            Metadata = stored.Metadata with { Annotations = new Dictionary<string, string>() },
            Data = stored.Data,
        };

    /// <summary>A grant in an application's namespace, as it holds in a preview.</summary>
    internal static IEnumerable<RbacPolicy.Grant> InPreview(ClusterState state, RbacPolicy.Grant grant) =>
        RbacPolicy.RulesOf(state.Find(grant.Role)).Any(rule => rule.Allows(Edit("")))
            ? [grant, grant with { Role = new(RbacPolicy.ClusterRole, "", "edit") }]
            : [grant];

    internal static bool AllowsImage(PolicyRule rule, RequestAttributes access) =>
        access is { Resource: "images", Group: "orchestrator", Verb: "create" or "get" }
        && PreviewNames.IsPreviewRepository(access.Name)
        && NamespaceImages.NamespaceOf(access.Name) == access.Namespace
        && rule.Allows(Edit(access.Namespace));
}
