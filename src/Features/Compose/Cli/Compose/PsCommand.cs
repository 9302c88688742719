using System.CommandLine;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Tables;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Compose;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;

namespace Orchestrator.Cli.Commands.Applications.Compose;

/// <summary><c>orch compose ps</c>: the project's pods, with the addresses at which they are published.</summary>
static class PsCommand
{
    static readonly string[] Columns = ["Name", "Service", "Image", "Status", "Restarts", "Node", "Ports"];

    static readonly string[] States = ["created", "running", "restarting", "exited", "removing"];

    static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static Command Create(ComposeOptions options)
    {
        var services = ComposeOptions.Services();
        Option<bool> all = new("--all", "-a") { Description = "also stopped pods, and those that are being removed" };
        Option<bool> names = new("--services") { Description = "only the names of the services" };
        Option<string[]> status = new("--status") { Description = "only pods in this state; may be repeated" };
        status.AcceptOnlyFromAmong(States);
        Option<string> filter = new("--filter") { Description = "status=STATE, the same as --status" };
        filter.AcceptOnlyFromAmong([.. States.Select(state => $"status={state}")]);
        Option<bool> orphans = new("--orphans")
        {
            Description = "also services that are no longer in the file",
            DefaultValueFactory = _ => true,
        };
        Option<bool> whole = new("--no-trunc") { Hidden = true }; // no cell is cut anyway
        Option<bool> quiet = new("--quiet", "-q") { Description = "only the names of the pods" };
        Option<string> format = new("--format") { Description = "table (the default), or json for one object a line" };
        format.AcceptOnlyFromAmong("table", "json");
        Command command = new("ps", "List the project's pods and their published ports.")
        {
            services,
            all,
            quiet,
            names,
            status,
            filter,
            orphans,
            whole,
            format,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                var project = options.Load(parsed);
                using var objects = options.Connect(parsed, project);
                var named = options.CheckServices(parsed, project, parsed.GetValue(services));
                if (named.Length == 0 && !parsed.GetValue(orphans))
                    named = [.. project.Defined ?? throw new CliException("--orphans=false needs the Compose file")];
                string[] states = [.. parsed.GetValue(status) ?? [], .. parsed.GetValue(filter)?.Split('=')[1..] ?? []];
                var published = await ServicesAsync(objects, token);
                var rows = (await objects.PodsAsync(token))
                    .Where(pod => ProjectObjects.IsOf(pod, named))
                    .Where(pod =>
                        states.Length > 0
                            ? states.Contains(StateOf(pod))
                            : parsed.GetValue(all) || !(pod.IsBeingDeleted() || pod.IsStopped())
                    )
                    .Select(pod => Row(pod, published[ProjectChanges.ServiceOf(pod)]))
                    .ToList();
                if (parsed.GetValue(names))
                    rows.Select(row => row[1]).Distinct().ToList().ForEach(Console.WriteLine);
                else if (parsed.GetValue(quiet))
                    rows.ForEach(row => Console.WriteLine(row[0]));
                else if (parsed.GetValue(format) == "json")
                    rows.ForEach(row =>
                        Console.WriteLine(
                            new JsonObject(
                                Columns.Zip(row, (name, cell) => KeyValuePair.Create(name, (JsonNode?)cell))
                            ).ToJsonString(Readable)
                        )
                    );
                else
                    Console.Write(TextTable.Text([.. Columns.Select(each => each.ToUpperInvariant())], rows));
                return 0;
            }
        );
        return command;
    }

    /// <summary>In Docker's words.</summary>
    public static string StateOf(Pod pod) =>
        pod.IsBeingDeleted() ? "removing"
        : ServiceControl.IsRunning(pod) ? "running"
        : ServiceControl.HasExited(pod) ? "exited"
        : pod.Status.Phase == PodPhase.Running ? "restarting"
        : "created";

    /// <summary>Each as <c>ADDRESS:PORT->TARGET/PROTOCOL</c>.</summary>
    public static async Task<IEnumerable<string>> PortsAsync(
        ProjectObjects objects,
        Pod pod,
        CancellationToken token
    ) => Ports(pod, (await ServicesAsync(objects, token))[ProjectChanges.ServiceOf(pod)]);

    /// <summary>Tells where each of the services is published.</summary>
    public static async Task PrintAddressesAsync(
        ProjectObjects objects,
        IReadOnlyList<string> services,
        CancellationToken token
    )
    {
        var published = await ServicesAsync(objects, token);
        var pods = (await objects.PodsAsync(token)).Where(pod =>
            ProjectObjects.IsOf(pod, services) && !pod.IsBeingDeleted() && !pod.IsTerminal()
        );
        foreach (var pod in pods.Where(each => each.Status.HostIp is not null).DistinctBy(ProjectChanges.ServiceOf))
        {
            if (Ports(pod, published[ProjectChanges.ServiceOf(pod)]).Distinct().ToList() is [_, ..] ports)
                await Console.Error.WriteLineAsync(
                    $"{ProjectChanges.ServiceOf(pod)}: published at {string.Join(", ", ports)}"
                );
        }
    }

    static async Task<ILookup<string?, Service>> ServicesAsync(ProjectObjects objects, CancellationToken token) =>
        (await objects.ListAsync([Service.KindName], token)).Cast<Service>().ToLookup(ProjectChanges.ServiceOf);

    static string[] Row(Pod pod, IEnumerable<Service> services)
    {
        var (container, status) = (pod.Spec.Containers[0], PodTable.Status(pod));
        if (pod.IsStopped() && pod.Status.ContainerStatuses is [{ State.Terminated: { } end }, ..])
            status = $"Exited ({end.ExitCode})";
        if (status == "Running" && container.ReadinessProbe is not null)
            status += pod.IsReady() ? " (healthy)" : " (not healthy)";
        return
        [
            pod.Name,
            ProjectChanges.ServiceOf(pod) ?? "",
            container.Image.Split('@')[0],
            status,
            $"{pod.Status.ContainerStatuses.Sum(each => each.RestartCount)}",
            pod.Spec.NodeName ?? "",
            string.Join(", ", Ports(pod, services).Distinct()),
        ];
    }

    static IEnumerable<string> Ports(Pod pod, IEnumerable<Service> services)
    {
        var node = pod.Status.HostIp ?? "";
        // Each port that is open everywhere has a second entry for 127.0.0.1.
        foreach (
            var port in pod
                .Spec.Containers[0]
                .Ports.Where(each => each.HostPort is not null)
                .DistinctBy(each => (each.HostPort, each.Protocol))
        )
            yield return Text(port.HostIP ?? node, port.HostPort, port.Port, port.Protocol);
        foreach (
            var (service, port) in services.SelectMany(each => each.Spec.Ports, (service, port) => (service, port))
        )
        {
            if (port.TargetOn(pod) is not { } target)
                continue;
            if (
                service
                    .Status.Addresses.Concat(service.Spec.ExternalIps().Where(each => each == node))
                    .FirstOrDefault() is
                { } address
            )
                yield return Text(address, port.Port, target, port.Protocol);
            else if (node.StartsWith("127.", StringComparison.Ordinal)) // orchd dev: no Service is at the loopback address
                yield return Text(service.Spec.ClusterIp ?? "", port.Port, target, port.Protocol);
            else if (port.NodePort is not null)
                yield return Text(node, port.NodePort, target, port.Protocol);
        }

        static string Text(string address, int? published, int target, PortProtocol protocol) =>
            $"{address}:{published}->{target}/{protocol.ToString().ToLowerInvariant()}";
    }
}
