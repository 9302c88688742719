using System.Text.RegularExpressions;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Contents;

namespace Orchestrator.NodeAgent.Volumes;

/// <summary>
/// Parts of volumes that are named with variables of the container (Kubernetes, "subPathExpr"), so that each of several pods has its own.
/// </summary>
static partial class SubPathNames
{
    /// <summary>The container with such parts named as its environment has them.</summary>
    /// <exception cref="ContainerConfigException">
    /// A variable is not set, or the result is no part of the volume.
    /// </exception>
    public static Container Read(ContainerPlace place)
    {
        var container = place.Container;
        if (!IsIn(container))
            return container;
        var scope = ContainerProcess.Environment(place).Scope;
        return container with
        {
            VolumeMounts =
            [
                .. container.VolumeMounts.Select(mount =>
                    mount.SubPathExpr is { Length: > 0 } text ? mount with { SubPath = Read(text, scope) } : mount
                ),
            ],
        };
    }

    public static bool IsIn(Container container) => container.VolumeMounts.Any(mount => mount.SubPathExpr is not null);

    internal static string Read(string text, VariableScope scope)
    {
        foreach (Match variable in Variable().Matches(text))
        {
            if (variable.Groups["name"] is { Success: true, Value: var name } && !scope.Known.ContainsKey(name))
                throw new MissingContentException($"subPathExpr \"{text}\": undefined variable {name}");
            if (scope.Known.GetValueOrDefault(variable.Groups["name"].Value) == "")
                throw new MissingContentException(
                    $"subPathExpr \"{text}\": missing value for {variable.Groups["name"]}"
                );
        }

        // What a variable says is checked as what a manifest says is. Without a name it would be all of the volume.
        var part = scope.Expand(text);
        return part.Length > 0 && !part.StartsWith('/') && !part.Split('/').Contains("..")
            ? part
            : throw new ContainerConfigException(
                $"subPathExpr \"{text}\" expands to \"{part}\", which is not a path inside the volume"
            );
    }

    // A doubled dollar is one, and begins no variable.
    [GeneratedRegex(@"\$\$|\$\((?<name>[^)]*)\)")]
    private static partial Regex Variable();
}
