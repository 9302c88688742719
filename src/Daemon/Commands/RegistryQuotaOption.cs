using System.CommandLine;
using Orchestrator.NodeHost.Hosting;

namespace Orchestrator.Daemon.Commands;

/// <summary><c>--registry-quota</c>: how many bytes the cluster's registry may store.</summary>
static class RegistryQuotaOption
{
    public static Option<string> Create() =>
        new("--registry-quota")
        {
            Description =
                "how much the cluster's registry may store, such as 20Gi; a quarter of the data directory's file "
                + "system by default; the same on all servers",
        };

    /// <exception cref="StartException">It is no size.</exception>
    public static long? Read(string? text) =>
        text is null
            ? null
            : Orchestrator.Registry.RegistryStorage.ParseQuota(text)
                ?? throw new StartException($"--registry-quota {text}: give a size in bytes, such as 500Mi or 20Gi");
}
