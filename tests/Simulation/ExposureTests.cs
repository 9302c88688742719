using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Risks;
using Orchestrator.Model.Outcomes;

namespace Orchestrator.Simulation;

public sealed class ExposureTests
{
    [Fact]
    public void Published_ports_join_the_listeners_as_far_as_the_user_may_list_them()
    {
        SmallCluster cluster = new(seed: 1);
        cluster.Start(1);
        cluster.Apply([
            "{apiVersion: v1, kind: Service, metadata: {name: db}, spec: {type: NodePort, ports: [{port: 5432, nodePort: 30432}]}}",
            """
            {apiVersion: v1, kind: Pod, metadata: {name: cache}, spec: {containers: [{name: c, image: c, ports: [
              {containerPort: 1, hostPort: 6379}, {containerPort: 2, hostPort: 6380, hostIP: 127.0.0.1}]}]}}
            """,
        ]);
        cluster.Advance(TimeSpan.FromMinutes(1));
        Exposure exposure = new(
            cluster.State,
            [Reported("", ""), Reported("203.0.113.5", "10.0.0.5"), Reported("203.0.113.5 TCP 22", "open sshd")]
        );
        MachineRisks node = new() { Name = "n1" },
            silent = new() { Name = "other" };

        exposure.AddTo(node);
        exposure.AddTo(silent);

        Assert.Equal(
            ["22 open sshd ", "6379 forwarded host port cache", "30432 forwarded node port db"],
            node.Exposed.Select(port => $"{port.Port} {port.State} {port.Source} {port.Name}")
        );
        Assert.Empty(node.ExposureNote);
        Assert.Contains("has not reported", silent.ExposureNote);
        RisksService.Restrict(new() { Machines = { node } }, "", (kind, _) => kind != "Service");
        Assert.Equal([22, 6379], node.Exposed.Select(port => port.Port));
    }

    static OutcomeMessage Reported(string target, string message) =>
        new()
        {
            Reporter = "n1",
            Check = Checks.Exposure,
            Target = target,
            Message = message,
        };
}
