using Orchestrator.Model;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Deployments;

/// <summary>Tells pod templates apart by a short text, which names their ReplicaSet and labels its pods.</summary>
static class TemplateHash
{
    public const string Label = "pod-template-hash";

    /// <summary>What named legacy revisions. It leaves out the fields without effect.</summary>
    public static string Of(PodTemplate template) =>
        ShortHash.Of([.. ModelJson.EncodeDeclared(template with { Metadata = template.Metadata with { Finalizers = [], GenerateName = null } }), .. Identity(template.Spec)]);

    /// <summary>Pods get another identity only by being replaced. Empty for the default one.</summary>
    static byte[] Identity(PodSpec spec) => System.Text.Encoding.UTF8.GetBytes(string.Concat([
        spec.ServiceAccountName() is not PodIdentity.DefaultAccount and var account ? account : "",
        PodIdentity.Automount(spec) is { } automount ? $"\n{automount}" : "",
        .. spec.Tokens().Select(token => $"\n{token.Path} {token.Audience} {token.ExpirationSeconds}"),
        AddedSettings.Of(spec),
    ]));

    /// <summary>The hash that a ReplicaSet was made with. Its own label may differ.</summary>
    public static string? On(ReplicaSet set) => set.Spec.Template.Metadata.Labels.GetValueOrDefault(Label);

    /// <summary>The template with the hash among its labels.</summary>
    public static PodTemplate Labelled(PodTemplate template, string hash) => template with
    {
        Metadata = template.Metadata with { Labels = With(template.Metadata.Labels, hash) },
    };

    public static Dictionary<string, string> With(IReadOnlyDictionary<string, string> labels, string hash) => new(labels) { [Label] = hash };
}
