using System.CommandLine;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Contracts;
using Orchestrator.Diagnosis;
using Orchestrator.Diagnosis.Alerts;

namespace Orchestrator.Cli.Commands.Troubleshooting.Alerts;

/// <summary><c>orch alert silence</c> and <c>unsilence</c>.</summary>
static class SilenceCommands
{
    /// <summary>Subjects of alerts that are not objects.</summary>
    static readonly string[] OtherKinds = [ServerFindings.Kind, ServerFindings.Cluster.Kind, Receiver.Kind, "Backup"];

    public static Command Add(SharedOptions shared)
    {
        Argument<string?> subject = new("object")
        {
            Description = "KIND/NAME, as in the alert",
            Arity = ArgumentArity.ZeroOrOne,
        };
        Option<string> duration = new("--for") { Description = "how long, such as 30m or 2d", Required = true };
        Option<string> alert = new("--alert") { Description = "only alerts of this name, such as DiskFilling" };
        Option<bool> all = new("--all") { Description = "every alert of the cluster" };
        Option<string> comment = new("--comment") { Description = "the reason, for `orch alert ls`" };
        Command command = new(
            "silence",
            "Hold back the alerts of an object, a name or the namespace of -n for a while."
        )
        {
            subject,
            duration,
            alert,
            all,
            comment,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                AlertLabels labels = new()
                {
                    Alert = parsed.GetValue(alert) ?? "",
                    Namespace = shared.GivenNamespace(parsed) ?? "",
                };
                if (parsed.GetValue(subject) is { } text)
                    (labels.Kind, labels.Namespace, labels.Name) = Subject(text, shared.Namespace(parsed));
                if (labels.Equals(new AlertLabels()) != parsed.GetValue(all))
                    throw new CliException("specify KIND/NAME, --alert or -n; or --all alone");
                AddSilenceRequest request = new()
                {
                    Labels = labels,
                    Seconds = (long)Spans.Read(parsed.GetRequiredValue(duration)).TotalSeconds,
                    Comment = parsed.GetValue(comment) ?? "",
                };
                var silence = await AlertCalls.SendAsync(shared, parsed, client =>
                    client.AddSilenceAsync(request, cancellationToken: token)
                );
                Console.WriteLine(
                    $"silenced until {Times.Text(silence.EndUnixMilliseconds)}; to end it sooner: orch alert unsilence {silence.Id}"
                );
            }
        );
        return command;
    }

    public static Command Remove(SharedOptions shared)
    {
        Argument<string> id = new("id") { Description = "from `orch alert ls`" };
        Command command = new("unsilence", "End a silence. What it held back and is still firing is sent.") { id };
        command.SetAction(
            async (parsed, token) =>
            {
                AlertingName request = new() { Name = parsed.GetRequiredValue(id) };
                await AlertCalls.SendAsync(shared, parsed, client =>
                    client.RemoveSilenceAsync(request, cancellationToken: token)
                );
                Console.WriteLine($"silence {request.Name} removed");
            }
        );
        return command;
    }

    static (string Kind, string Namespace, string Name) Subject(string text, string @namespace)
    {
        if (text.Split('/') is not [var word, { Length: > 0 } name])
            throw new CliException("name the object as KIND/NAME, such as deployment/web or node/n1");
        if (Array.Find(OtherKinds, each => each.Equals(word, StringComparison.OrdinalIgnoreCase)) is { } other)
            return (other, "", name);
        var kind = KnownKinds.Named(word) ?? throw new CliException($"no alert is about the kind {word}");
        return kind.StorageName == Model.Meta.Namespace.KindName
            ? ("", name, "")
            : (kind.StorageName, kind.Namespaced ? @namespace : "", name);
    }
}
