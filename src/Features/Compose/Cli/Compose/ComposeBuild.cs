using System.CommandLine;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose.Conversion;
using Orchestrator.Oci;

namespace Orchestrator.Cli.Commands.Applications.Compose;

/// <summary><c>orch compose build</c>.</summary>
static class ComposeBuild
{
    public static Command Create(ComposeOptions options)
    {
        var services = ComposeOptions.Services();
        Option<string[]> args = new("--build-arg")
        {
            Description =
                "NAME=VALUE for an ARG, or NAME to take it from the environment; up keeps such an image until --build",
        };
        Option<bool> noCache = new("--no-cache") { Description = "run every instruction again" };
        Option<bool> pull = new("--pull") { Description = "look for newer base images" };
        Option<bool> push = new("--push") { Description = "images are always stored in the cluster's registry" };
        Option<bool> dependencies = new("--with-dependencies") { Description = "also what the services depend on" };
        var quiet = options.QuietBuild("--quiet", "-q");
        Command command = new("build", "Build the project's images into the cluster's registry.")
        {
            services,
            args,
            noCache,
            pull,
            push,
            dependencies,
            quiet,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                var project = options.Load(parsed, parsed.GetValue(services), !parsed.GetValue(dependencies));
                var given = ReadArgs(parsed.GetValue(args) ?? [], project.Variables);
                options.Report(project);
                var converted = ProjectConverter.Convert(
                    project,
                    new(options.NamespaceOf(parsed, project).Name) { Cluster = new([], [], false), IsForBuild = true }
                );
                // How the services would run does not concern a build.
                if (!options.Report(project, each => each.Path.Split('.').Any(key => key is "build" or "platform")))
                    return 1;
                var named = converted.Services.Where(each => each is { NamesImage: true, Build: not null });
                if (
                    parsed.GetValue(push)
                    && named.FirstOrDefault(each => each.WrittenImage.Contains('/', StringComparison.Ordinal))
                        is { } remote
                )
                    throw new CliException(
                        $"--push can't reach {ImageName.Parse(remote.WrittenImage).Registry}; build without it, then run `orch image push {remote.Image} {remote.WrittenImage}`"
                    );
                using var cluster = options.Shared.Connect(parsed);
                ServiceImages images = new(cluster)
                {
                    Args = given,
                    IsQuiet = options.IsBuildQuiet,
                    NoCache = parsed.GetValue(noCache),
                    Pull = parsed.GetValue(pull),
                };
                var built = await images.BuildAsync(project, converted.Services, token);
                foreach (var (service, image) in built.Where(_ => !parsed.GetValue(quiet)))
                    Console.WriteLine($"{service}: {image}");
                return 0;
            }
        );
        return command;
    }

    /// <summary>As in Docker, a name without a value that is not a variable either is left out.</summary>
    static Dictionary<string, string> ReadArgs(string[] texts, IReadOnlyDictionary<string, string> variables)
    {
        Dictionary<string, string> args = [];
        foreach (var parts in texts.Select(text => text.Split('=', 2)))
        {
            if (parts[0].Length == 0)
                throw new CliException("--build-arg takes NAME=VALUE, or NAME");
            if ((parts.ElementAtOrDefault(1) ?? variables.GetValueOrDefault(parts[0])) is { } value)
                args[parts[0]] = value;
        }

        return args;
    }
}
