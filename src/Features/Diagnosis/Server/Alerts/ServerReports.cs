using Orchestrator.ControlPlane.Servers;
using Orchestrator.Diagnosis;

namespace Orchestrator.ControlPlane.Alerts;

static class ServerReports
{
    public static ServerReport Report(this ServerProbe probe) =>
        new(probe.Name, probe.IsVoter, probe.Status?.Failure, probe.Status?.Conflicts ?? []);
}
