using System.CommandLine;
using Orchestrator.Cli.Commands.Applications.Compose;

namespace Orchestrator.Cli.Commands.Applications.Deploy;

/// <summary><c>orch app</c>: works on what <c>orch deploy</c> has stored. A folder gives only the application's name.</summary>
static class AppCommand
{
    public static Command Create(SharedOptions shared)
    {
        var options = ComposeOptions.ForApplication(shared);
        Command command = new("app", "Inspect and operate a deployed application, from any directory.")
        {
            ReleaseViews.Status(options),
            ReleaseViews.List(options),
            ReleaseViews.Diff(options),
            ComposeLogs.Create(options),
            PsCommand.Create(options),
            ComposeExec.Create(options),
            new ComposeRun(options).Create(),
            PromoteCommand.Create(options),
            MaintenanceCommand.Create(options),
            Redirect(options),
            PreviewsCommand.Create(options),
        };
        options.AddTo(command);
        return command;
    }

    static Command Redirect(ComposeOptions options)
    {
        Argument<string[]> hosts = new("host")
        {
            Description = "all hosts that redirect, such as www.example.com, or none",
            Arity = ArgumentArity.OneOrMore,
        };
        var allow = Consent.Option();
        Command command = new("redirect", "Redirect other hosts to the application's first one, as a new release.")
        {
            hosts,
            allow,
        };
        command.SetAction(
            (parsed, token) =>
            {
                var redirects = DeployFlags.Redirects(parsed.GetRequiredValue(hosts));
                return ReleaseChange.RunAsync(
                    options,
                    parsed,
                    Consent.Of(parsed.GetValue(allow)),
                    (objects, last) =>
                        Task.FromResult<ReleaseChange>(
                            last.Preview is not null
                                ? throw new Connection.CliException("a preview has no redirects")
                                : new(
                                    ReleaseRequest.Of(
                                        objects,
                                        last with
                                        {
                                            Settings = last.Settings with { Redirects = redirects },
                                        }
                                    ),
                                    $"redirect {string.Join(", ", parsed.GetRequiredValue(hosts))}",
                                    last.Summary
                                )
                        ),
                    token
                );
            }
        );
        return command;
    }
}
