using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.Workloads;

namespace Orchestrator.ApiMachinery.Display;

/// <summary>The tool that deploys an object from a source of its own, and so overwrites a rollback.</summary>
/// <param name="Owner">As in "the Helm release web".</param>
/// <param name="Trigger">What applies the source again.</param>
/// <param name="Remedy">How to undo a change at the source.</param>
/// <param name="Alternative">Leads up to the command of a rollback.</param>
public sealed record DeployTool(string Owner, string Trigger, string Remedy, string Alternative)
{
    const string RevertInGit = "revert it in Git";

    public string RollbackWarning =>
        $"{Owner} will overwrite this rollback at {Trigger}; to undo a change that it made, {Remedy}";

    /// <returns>Null if the object has no tool's marks.</returns>
    public static DeployTool? Of(Resource resource) =>
        // The GitOps tools come first, since they deploy Helm charts too.
        ArgoCd(resource)
        ?? Flux(resource, "helm", "helmrelease")
        ?? Flux(resource, "kustomize", "kustomization")
        ?? Helm(resource)
        ?? Deploy(resource)
        ?? Compose(resource);

    /// <summary>Whether <c>orch deploy</c> applies it. Release 0.4 marked only the Deployments that serve.</summary>
    public static bool IsOfRelease(Resource resource) =>
        resource.Metadata.Labels.ContainsKey(ComposeNetworks.ProjectLabel)
        && (
            resource.Metadata.Annotations.ContainsKey(ReleaseAnnotations.AppliedBy)
            || resource.Metadata.Annotations.ContainsKey(RolloutAnnotations.MonitorRoutes)
        );

    /// <param name="rollback">Null if only the tool can undo the change.</param>
    public string Undo(string? rollback) =>
        $"for {Owner}, {Remedy}{(rollback is null ? "" : $"; {Alternative} {rollback}")}";

    // The id is APP:GROUP/KIND:NAMESPACE/NAME. Argo CD ignores one that was copied to another object.
    static DeployTool? ArgoCd(Resource resource)
    {
        var application =
            resource.Metadata.Annotations.GetValueOrDefault("argocd.argoproj.io/tracking-id")?.Split(':', 3)
                is [var tracked, _, var target]
            && target.EndsWith($"/{resource.Name}", StringComparison.Ordinal)
                ? Name(tracked)
                : Label(resource, "argocd.argoproj.io/instance");
        return application is null
            ? null
            : new(
                $"the Argo CD application {application}",
                "its next sync",
                RevertInGit,
                "or turn off its automated sync, then"
            );
    }

    static DeployTool? Flux(Resource resource, string controller, string kind) =>
        Label(resource, $"{controller}.toolkit.fluxcd.io/name") is { } name
        && Label(resource, $"{controller}.toolkit.fluxcd.io/namespace") is { } home
            ? new(
                $"the Flux {kind} {name}",
                controller == "helm" ? "its next upgrade or drift correction" : "its next reconciliation",
                RevertInGit,
                $"or run `flux suspend {kind} {name} -n {home}`, then"
            )
            : null;

    static DeployTool? Helm(Resource resource) =>
        Annotation(resource, "meta.helm.sh/release-name") is { } release
            ? new(
                $"the Helm release {release}",
                "the next `helm upgrade`",
                $"run `helm rollback {release} -n {Annotation(resource, "meta.helm.sh/release-namespace") ?? resource.Namespace}`",
                "if Helm did not make the change,"
            )
            : null;

    static DeployTool? Deploy(Resource resource) =>
        IsOfRelease(resource) && Label(resource, ComposeNetworks.ProjectLabel) is { } project
            ? new(
                $"the application {project}",
                "its next deploy",
                $"run `orch deploy --rollback -p {project} -n {resource.Namespace}`",
                "if no deploy made the change,"
            )
            : null;

    static DeployTool? Compose(Resource resource) =>
        Label(resource, ComposeNetworks.ProjectLabel) is { } project
            ? new(
                $"the Compose project {project}",
                "its next deployment",
                "revert the Compose file and run `orch compose up`",
                "until then,"
            )
            : null;

    static string? Label(Resource resource, string key) => Name(resource.Metadata.Labels.GetValueOrDefault(key));

    static string? Annotation(Resource resource, string key) =>
        Name(resource.Metadata.Annotations.GetValueOrDefault(key));

    // It goes into a command that an administrator may paste.
    static string? Name(string? text) =>
        text is [not '-', ..] && text.All(each => char.IsAsciiLetterOrDigit(each) || each is '-' or '.' or '_')
            ? text
            : null;
}
