using System.CommandLine;
using Orchestrator.Daemon.Server;

namespace Orchestrator.Daemon.Commands;

/// <summary>Named after Calico's vxlanMode.</summary>
static class VxlanOption
{
    public static Option<string> Create() =>
        new Option<string>("--vxlan-mode")
        {
            Description =
                "auto: direct routes between nodes of one subnet if they carry pod traffic, otherwise VXLAN; "
                + "cross-subnet: VXLAN only between subnets; always: VXLAN only; the same on all servers",
            DefaultValueFactory = _ => "auto",
        }.AcceptOnlyFromAmong("auto", "cross-subnet", "always");

    public static ServerSettings WithVxlanMode(this ServerSettings settings, string? mode) =>
        settings with
        {
            TunnelsAll = mode == "always",
            TunnelFallback = mode == "auto",
        };
}
