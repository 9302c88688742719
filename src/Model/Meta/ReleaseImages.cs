using Orchestrator.Model.Configuration;
using Orchestrator.Model.Services;

namespace Orchestrator.Model.Meta;

/// <summary>The images of an application's kept releases, which <c>orch deploy</c> lists so that the registry keeps them.</summary>
public static class ReleaseImages
{
    /// <summary>In the ConfigMap <c>PROJECT.deploy.state</c>: one <c>NAME@DIGEST</c> on each line.</summary>
    public const string Key = "images";

    /// <summary>Ten releases of a hundred services. Each collection reads them.</summary>
    public const int MaxImages = 1000;

    /// <summary>None for any other ConfigMap.</summary>
    public static IEnumerable<string> Of(ConfigMap map) =>
        map.Name.EndsWith(ComposeNetworks.DeployStateSuffix, StringComparison.Ordinal)
        && map.Data.TryGetValue(Key, out var lines)
            ? lines
                .Split('\n', MaxImages + 1, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                .Take(MaxImages)
                .Where(name => name.Contains('@', StringComparison.Ordinal))
            : [];
}
