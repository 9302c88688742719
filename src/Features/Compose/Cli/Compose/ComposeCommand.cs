using System.CommandLine;
using Orchestrator.Compose.Conversion;
using Orchestrator.Manifests.Text;

namespace Orchestrator.Cli.Commands.Applications.Compose;

/// <summary><c>orch compose</c>, and its verb <c>convert</c>.</summary>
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
            ComposeBuild.Create(options),
            PullCommand.Create(options),
            ComposeExec.Create(options),
            new ComposeRun(options).Create(),
            LifecycleCommands.Stop(options),
            LifecycleCommands.Start(options),
            LifecycleCommands.Restart(options),
            LifecycleCommands.Kill(options),
            LifecycleCommands.Scale(options),
            LifecycleCommands.Wait(options),
            DownCommand.CreateRm(options),
            ComposeCopy.Create(options),
            ComposeWatch.Create(options),
            InfoCommands.List(options),
            InfoCommands.Port(options),
            InfoCommands.Top(options),
            Convert(options),
            ComposeConfig.Create(options),
            InfoCommands.Version(),
        };
        options.AddTo(compose);
        foreach (var option in options.OutputOptions)
        {
            option.Recursive = true;
            compose.Add(option);
        }

        UnsupportedFlags.AddTo(compose);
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
}
