using System.Text.Json.Nodes;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Model.Outcomes;

namespace Orchestrator.Cli.Commands.Troubleshooting;

/// <summary>What the loss of each machine would cost, as <c>orch status --risks</c> and the dashboard show it.</summary>
static class RiskReport
{
    /// <param name="limit">Risks per machine.</param>
    public static string ToText(RisksReply reply, int limit) =>
        string.Join('\n', Lines(reply, limit).Select(line => TerminalText.Line(line)));

    public static JsonObject ToJson(RisksReply reply) =>
        new()
        {
            ["machines"] = new JsonArray([.. reply.Machines.Select(ToJson)]),
            ["notBackedUp"] = new JsonArray([.. reply.NotBackedUp.Select(ToJson)]),
            ["hidden"] = Texts(reply.Hidden),
        };

    static IEnumerable<string> Lines(RisksReply reply, int limit)
    {
        foreach (var machine in reply.Machines.Where(each => each.Risks.Count > 0))
        {
            yield return $"If {machine.Name} ({string.Join(", ", machine.Roles)}){(machine.Down ? ", which is down, never returns" : " died now")}:";
            foreach (var risk in machine.Risks.OrderBy(each => each.Recovers).Take(limit))
            {
                yield return $"  {CategoryOf(risk), -8} {SubjectOf(risk)}{risk.Summary}";
                yield return $"  {"", -8} fix: {risk.Fix}";
            }

            if (machine.Risks.Count > limit)
                yield return $"  {machine.Risks.Count - limit} more: orch status --risks --all";
        }

        foreach (
            var others in reply
                .Machines.Where(each => each.Risks.Count == 0)
                .GroupBy(each => each.Down, each => each.Name)
        )
            yield return $"{(others.Key ? "Down already" : "No risk found")}: {string.Join(", ", others)}";
        if (reply.NotBackedUp.Count > 0)
            yield return "Not in cluster backups:";
        foreach (var risk in reply.NotBackedUp.Take(limit))
            yield return $"  {risk.Summary}; fix: {risk.Fix}";
        if (reply.NotBackedUp.Count > limit)
            yield return $"  {reply.NotBackedUp.Count - limit} more: orch status --risks --all";
        foreach (var line in reply.Machines.SelectMany(ExposureLines))
            yield return line;
        if (reply.Hidden.Count > 0)
            yield return $"Not shown, for lack of permission: {string.Join(", ", reply.Hidden)}";
    }

    static IEnumerable<string> ExposureLines(MachineRisks machine)
    {
        foreach (var address in machine.Exposed.GroupBy(port => port.Address))
        {
            yield return $"Public address {address.Key} of {machine.Name}:";
            var ports = address.ToLookup(port => port.State == ExposureStates.Blocked);
            foreach (var port in ports[false])
                yield return $"  {NumberOf(port), -10} {DescriptionOf(port)}";
            if (ports[true].Any())
                yield return $"  blocked for strangers: {string.Join(", ", ports[true].Select(NumberOf))}";
        }

        if (machine is { Down: false, ExposureNote: not "" })
            yield return $"The public ports of {machine.Name} are not fully known; {machine.ExposureNote}";
    }

    static string NumberOf(ExposedPort port) => $"{port.Port}/{port.Protocol.ToLowerInvariant()}";

    static string DescriptionOf(ExposedPort port) =>
        (port.Source is "" ? "an unknown program" : port.Source)
        + (port.Kind is "" ? "" : $" of {KnownKinds.NameOf(port.Kind, port.Name)} -n {port.Namespace}")
        + (port.State == ExposureStates.Forwarded ? ": open past the host firewall's input rules" : $": {port.State}");

    static JsonObject ToJson(ExposedPort port) =>
        new()
        {
            ["address"] = port.Address,
            ["protocol"] = port.Protocol,
            ["port"] = port.Port,
            ["state"] = port.State,
            ["source"] = port.Source,
            ["kind"] = port.Kind,
            ["namespace"] = port.Namespace,
            ["name"] = port.Name,
        };

    static string SubjectOf(Risk risk) =>
        risk.Kind is ""
            ? ""
            : $"{KnownKinds.NameOf(risk.Kind, risk.Name)}{(risk.Namespace is "" ? "" : $" -n {risk.Namespace}")}: ";

    static string CategoryOf(Risk risk) => risk.Category.ToString().ToLowerInvariant();

    static JsonObject ToJson(MachineRisks machine) =>
        new()
        {
            ["name"] = machine.Name,
            ["roles"] = Texts(machine.Roles),
            ["down"] = machine.Down,
            ["risks"] = new JsonArray([.. machine.Risks.Select(ToJson)]),
            ["exposed"] = new JsonArray([.. machine.Exposed.Select(ToJson)]),
            ["exposureNote"] = machine.ExposureNote,
        };

    static JsonObject ToJson(Risk risk) =>
        new()
        {
            ["category"] = CategoryOf(risk),
            ["kind"] = risk.Kind,
            ["namespace"] = risk.Namespace,
            ["name"] = risk.Name,
            ["summary"] = risk.Summary,
            ["fix"] = risk.Fix,
            ["recovers"] = risk.Recovers,
        };

    static JsonArray Texts(IEnumerable<string> texts) => new([.. texts.Select(text => JsonValue.Create(text))]);
}
