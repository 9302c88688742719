using System.Text.Json.Nodes;
using Orchestrator.Compose.Conversion;
using Orchestrator.Model.Configuration;
using static Orchestrator.Compose.Deploy.ReleaseDraft;

namespace Orchestrator.Compose.Deploy;

/// <summary>What a service of a release has at a path.</summary>
/// <param name="Name">Of the claim, or the path on the node or server.</param>
/// <param name="Source">The same in words, with the part of it that is mounted.</param>
sealed record ReleaseMount(string? Service, string Path, string Name, string Source)
{
    public bool IsWritable { get; init; }

    public bool IsClaim { get; init; }

    /// <summary>It comes from a ConfigMap or a Secret.</summary>
    public bool IsFile { get; init; }

    public bool IsPrivateFile { get; init; }

    /// <summary>Of the keys and env files in a copy of a bind mount; empty without any.</summary>
    public string PrivateContent { get; init; } = "";

    public static List<ReleaseMount> All(Release release) =>
        [
            .. from workload in release.Workloads
            let pod = ProjectChanges.WrittenTemplateOf(workload)?["spec"]
            from container in Items(pod, "containers")
            from mount in Items(container, "volumeMounts")
            select Of(
                release,
                workload,
                mount,
                Items(pod, "volumes").FirstOrDefault(each => $"{each["name"]}" == $"{mount["name"]}")
            ),
        ];

    /// <param name="volume">Null for a claim template.</param>
    static ReleaseMount Of(Release release, JsonObject workload, JsonObject mount, JsonObject? volume)
    {
        var claim = volume is null
            ? $"{mount["name"]}-{NameOf(workload)}"
            : (string?)volume["persistentVolumeClaim"]?["claimName"];
        var name = claim
            ?? (string?)volume?["hostPath"]?["path"]
            ?? (volume?["nfs"] is { } share ? $"{share["server"]}:{share["path"]}" : null);
        var part = mount["subPath"] is { } inside ? $" ({inside})" : "";
        return new(
            ServiceOf(workload),
            $"{mount["mountPath"]}",
            name ?? "",
            name is null ? "a temporary directory" : $"{(claim is null ? "" : "the volume ")}{name}{part}"
        )
        {
            IsWritable = name is not null && mount["readOnly"] is null,
            IsClaim = claim is not null,
            IsFile = (volume?["secret"] ?? volume?["configMap"]) is not null,
            IsPrivateFile = volume?["secret"] is not null,
            PrivateContent = string.Join(
                ' ',
                from secret in release.OfKind(Secret.KindName)
                where NameOf(secret) == (string?)volume?["secret"]?["secretName"] && ServiceOf(secret) is not null
                from item in Items(volume?["secret"], "items")
                where ProjectCopies.HasPrivateName($"{item["path"]}")
                select secret["data"]?[$"{item["key"]}"]
            ),
        };
    }
}
