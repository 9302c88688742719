using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.NodeAgent.Tests.Pods;

namespace Orchestrator.NodeAgent.Tests.Kubelet;

/// <summary>The expected values are those of kubelet 1.34 on containerd and runc.</summary>
public sealed class FailureTests
{
    const string Volume = """ "volumes": [{"name": "v", "emptyDir": {}}] """;

    [Fact]
    public async Task Starts_probes_and_hooks_fail_as_under_the_kubelet()
    {
        await using var agent = await RunningAgent.StartAsync();
        (string Container, string Expected)[] cases =
        [
            (""" "command": ["nope"] """, "Failed StartError 128"),
            (""" "workingDir": "/bin/busybox" """, "Failed StartError 128"),
            (""" "volumeMounts": [{"name": "v", "mountPath": "/bin/busybox"}] """, "Failed StartError 128"),
            (
                """ "volumeMounts": [{"name": "v", "mountPath": "/v", "subPathExpr": "$(NO)"}] """,
                "Pending CreateContainerConfigError"
            ),
            (""" "securityContext": {"runAsNonRoot": true} """, "Pending CreateContainerConfigError"),
            (
                """ "livenessProbe": {"exec": {"command": ["/nope"]}, "failureThreshold": 1, "timeoutSeconds": 100} """,
                "Running Liveness probe errored and resulted in unknown state"
            ),
            (
                """ "livenessProbe": {"httpGet": {"port": "nope"}, "failureThreshold": 1} """,
                "Running Liveness probe errored and resulted in unknown state"
            ),
            (
                """ "startupProbe": {"tcpSocket": {"port": 81}, "failureThreshold": 1} """,
                "Failed Error 137 Startup probe failed"
            ),
            (""" "lifecycle": {"postStart": {"httpGet": {"port": 81}}} """, "Failed Error 137 PostStartHook failed"),
        ];
        foreach (var (container, expected) in cases)
            await agent.WantAsync(
                SpecPods.Of("exec sleep 1000", container, Volume),
                status => Describe(status) == expected,
                $"{expected} for {container}"
            );

        var server = SpecPods.Container(
            "server",
            "exec busybox httpd -f -h /bin",
            """
            "restartPolicy": "Always",
            "startupProbe": {"tcpSocket": {"port": 80}, "periodSeconds": 1, "failureThreshold": 1000}
            """
        );
        var gets404 = SpecPods.Of(
            "exec sleep 1000",
            """ "lifecycle": {"postStart": {"httpGet": {"port": 80, "path": "/no"}}} """
        );
        Assert.Equal(
            "Running",
            Describe(await agent.ReadyAsync(gets404.With(spec => spec with { InitContainers = [server] })))
        );
    }

    static string Describe(PodStatus status)
    {
        var (state, failures) = (status.ContainerStatuses[0].State, status.ContainerStatuses[0].HandlerFailures);
        object?[] parts =
        [
            status.Phase,
            state.Waiting?.Reason,
            state.Terminated?.Reason,
            state.Terminated?.ExitCode,
            .. failures.Select(each => each.Message.Split(':')[0]),
        ];
        return string.Join(' ', parts.OfType<object>());
    }
}
