using System.CommandLine;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Diagnosis.Alerts;

namespace Orchestrator.Cli.Commands.Troubleshooting.Alerts;

/// <summary><c>orch alert</c>, and its commands for receivers.</summary>
static class AlertCommand
{
    /// <summary>More than any URL, so that the server rejects a wrong file without all of it being read.</summary>
    const int MaxFileCharacters = 8192;

    public static Command Create(SharedOptions shared) =>
        new("alert", "Send lasting problems to a webhook, Slack, Discord, ntfy or Alertmanager.")
        {
            Add(shared),
            AlertListCommand.Create(shared),
            Test(shared),
            Remove(shared),
            SilenceCommands.Add(shared),
            SilenceCommands.Remove(shared),
        };

    static Argument<string> Name() => new("name") { Description = "the receiver's name" };

    static Command Add(SharedOptions shared)
    {
        var name = Name();
        Option<string> url = new("--url")
        {
            Description = "where to send; other users of this machine can see arguments",
        };
        Option<string> file = new("--url-file")
        {
            Description = "read the URL from this file, or from standard input with -",
        };
        Option<string> format = new("--format")
        {
            Description =
                "what to send; by default json, unless the URL is Slack's, Discord's, ntfy.sh's or Alertmanager's",
        };
        format.AcceptOnlyFromAmong([.. AlertFormats.All]);
        Option<bool> logs = new("--logs") { Description = "include a failing container's last log lines" };
        Option<string> label = new("--cluster-name") { Description = "name this cluster in each alert" };
        Command command = new("add", "Add or replace a receiver of alerts, or a heartbeat.")
        {
            name,
            url,
            file,
            format,
            logs,
            label,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                AddReceiverRequest request = new()
                {
                    Name = parsed.GetRequiredValue(name),
                    Url = (parsed.GetValue(url), parsed.GetValue(file)) switch
                    {
                        ({ } given, null) => given,
                        (null, { } path) => await ReadUrlAsync(path, token),
                        _ => throw new CliException("specify either --url or --url-file"),
                    },
                    Format = parsed.GetValue(format) ?? "",
                    Logs = parsed.GetValue(logs),
                    Cluster = parsed.GetValue(label) ?? "",
                };
                if (shared.GivenNamespace(parsed) is not null)
                    throw new CliException("a receiver gets the alerts of all namespaces; leave out -n");
                var added = await AlertCalls.SendAsync(shared, parsed, client =>
                    client.AddReceiverAsync(request, cancellationToken: token)
                );
                Console.WriteLine(
                    $"receiver {added.Name} saved, with the format {added.Format}; try it: orch alert test {added.Name}"
                );
            }
        );
        return command;
    }

    static async Task<string> ReadUrlAsync(string path, CancellationToken token)
    {
        if (path.Contains("://", StringComparison.Ordinal))
            throw new CliException("--url-file takes a file's path; pass a URL with --url");
        try
        {
            using StreamReader reader = new(path == "-" ? Output.RawTerminal.OpenInput() : File.OpenRead(path));
            var text = new char[MaxFileCharacters];
            return new string(text, 0, await reader.ReadBlockAsync(text, token)).Trim();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new CliException($"cannot read --url-file: {failure.Message}");
        }
    }

    static Command Test(SharedOptions shared)
    {
        var name = Name();
        Command command = new("test", "Have a server send a test alert to a receiver.") { name };
        command.SetAction(
            async (parsed, token) =>
            {
                AlertingName request = new() { Name = parsed.GetRequiredValue(name) };
                await AlertCalls.SendAsync(shared, parsed, client =>
                    client.TestReceiverAsync(request, cancellationToken: token)
                );
                Console.WriteLine($"receiver {request.Name} accepted the test");
            }
        );
        return command;
    }

    static Command Remove(SharedOptions shared)
    {
        var name = Name();
        Command command = new("rm", "Remove a receiver and the Secret with its URL.") { name };
        command.Aliases.Add("remove");
        command.SetAction(
            async (parsed, token) =>
            {
                AlertingName request = new() { Name = parsed.GetRequiredValue(name) };
                await AlertCalls.SendAsync(shared, parsed, client =>
                    client.RemoveReceiverAsync(request, cancellationToken: token)
                );
                Console.WriteLine($"receiver {request.Name} removed");
            }
        );
        return command;
    }
}
