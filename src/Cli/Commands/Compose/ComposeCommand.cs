using System.CommandLine;
using System.Text.Json;
using Orchestrator.Compose.Conversion;
using Orchestrator.Manifests.Text;

namespace Orchestrator.Cli.Commands.Compose;

/// <summary><c>orch compose</c>, and those of its verbs that need no cluster.</summary>
static class ComposeCommand
{
    public static Command Create(SharedOptions shared)
    {
        ComposeOptions options = new(shared);
        Command compose = new("compose", "Run a Compose file or a Swarm stack file on the cluster.")
        {
            UpCommand.Create(options),
            DownCommand.Create(options),
            PsCommand.Create(options),
            ComposeLogs.Create(options),
            ServiceImages.Create(options),
            PullCommand.Create(options),
            ComposeExec.Create(options),
            new ComposeRun(options).Create(),
            LifecycleCommands.Stop(options),
            LifecycleCommands.Start(options),
            LifecycleCommands.Restart(options),
            LifecycleCommands.Kill(options),
            LifecycleCommands.Scale(options),
            DownCommand.CreateRm(options),
            ComposeCopy.Create(options),
            ComposeWatch.Create(options),
            InfoCommands.List(options),
            InfoCommands.Port(options),
            InfoCommands.Top(options),
            Convert(options),
            Config(options),
        };
        options.AddTo(compose);
        return compose;
    }

    static Command Convert(ComposeOptions options)
    {
        var services = ComposeOptions.Services();
        Command command = new("convert", "Print the project as manifests. Needs no cluster.") { services };
        command.SetAction(parsed =>
        {
            var project = options.Load(parsed, parsed.GetValue(services));
            var (@namespace, isOwn) = options.NamespaceOf(parsed, project);
            var converted = ProjectConverter.Convert(project, new(@namespace));
            if (!options.Report(project))
                return 1;
            var documents = converted.Objects.Select(each => each.Written);
            if (isOwn)
                documents = documents.Prepend(ProjectObjects.NamespaceManifest(project.Name!, @namespace).Written); // known without errors
            Console.Write(string.Join("---\n", documents.Select(YamlWriter.Write)));
            if (converted.Services.Where(each => each.Build is not null).ToList() is [_, ..] built)
                Console.Error.WriteLine(
                    $"note: `orch compose build` builds the images of {string.Join(", ", built.Select(each => each.Name))}"
                );
            return 0;
        });
        return command;
    }

    static Command Config(ComposeOptions options)
    {
        var services = ComposeOptions.Services();
        Option<string> format = new("--format") { Description = "yaml (the default) or json" };
        format.AcceptOnlyFromAmong("yaml", "json");
        Command command = new("config", "Print the merged and interpolated Compose file. Needs no cluster.")
        {
            services,
            format,
        };
        command.SetAction(parsed =>
        {
            var project = options.Load(parsed, parsed.GetValue(services));
            if (!options.Report(project))
                return 1;
            var json = project.ToJson();
            Console.Write(
                parsed.GetValue(format) == "json"
                    ? $"{json?.ToJsonString(new JsonSerializerOptions { WriteIndented = true })}\n"
                    : YamlWriter.Write(json)
            );
            return 0;
        });
        return command;
    }
}
