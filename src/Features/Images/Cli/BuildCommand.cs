using System.CommandLine;
using System.Text;
using Orchestrator.Cli.Connection;

namespace Orchestrator.Cli.Commands.Applications.Images;

/// <summary><c>orch image build</c>: builds a Dockerfile on a node, into the cluster's registry.</summary>
static class BuildCommand
{
    const string Help = "Build an image from a Dockerfile on a node, and store it in the cluster's registry.";

    public static Command Create(SharedOptions shared)
    {
        Argument<string> directory = new("directory") { Description = "the build context: what COPY and ADD read" };
        Option<string[]> tags = new("--tag", "-t")
        {
            Description = "the image's name, such as web:1; may be repeated",
            Required = true,
        };
        Option<string> file = new("--file", "-f")
        {
            Description = "the Dockerfile, or - for standard input (default: DIRECTORY/Dockerfile)",
        };
        Option<string> target = new("--target") { Description = "the stage to build (default: the last)" };
        Option<string[]> args = new("--build-arg")
        {
            Description = "NAME=VALUE for an ARG, or NAME to take it from the environment; may be repeated",
        };
        Option<string[]> labels = new("--label") { Description = "NAME=VALUE to add to the image; may be repeated" };
        Option<string[]> secrets = new("--secret")
        {
            Description = "id=ID,src=FILE or id=ID,env=VARIABLE, for RUN --mount=type=secret; may be repeated",
        };
        Option<string[]> hosts = new("--add-host") { Description = "NAME=IP for /etc/hosts of RUN; may be repeated" };
        Option<string> network = new("--network") { Description = "the network of RUN steps" };
        network.AcceptOnlyFromAmong("default", "none");
        Option<string[]> platform = new("--platform")
        {
            Description = "such as linux/amd64,linux/arm64; each is built on a node of its architecture",
        };
        Option<string> node = new("--node") { Description = "the node to build on (default: the one with the cache)" };
        Option<bool> noCache = new("--no-cache") { Description = "run every step again" };
        Option<bool> pull = new("--pull") { Description = "check the registries for newer base images" };
        Option<bool> quiet = new("--quiet", "-q") { Description = "print only the image's digest" };
        Option<string[]> contexts = new("--build-context")
        {
            Description = "NAME=DIRECTORY or NAME=docker-image://IMAGE, for FROM and --from; may be repeated",
        };
        Option<string> progress = new("--progress")
        {
            Description = "quiet and none show no steps; the others, plain text",
        };
        progress.AcceptOnlyFromAmong("auto", "plain", "tty", "quiet", "none");
        Option<string> idFile = new("--iidfile") { Description = "write the image's digest to this file" };
        Option<string[]> uncached = new("--no-cache-filter")
        {
            Description = "as --no-cache, which includes this stage",
        };
        DockerBuildFlags docker = new();
        Command command = new("build", Help) { directory };
        foreach (
            var option in (Option[])
                [
                    tags,
                    file,
                    target,
                    args,
                    labels,
                    secrets,
                    hosts,
                    network,
                    platform,
                    node,
                    noCache,
                    pull,
                    quiet,
                    contexts,
                    progress,
                    idFile,
                    uncached,
                    .. docker.All,
                ]
        )
            command.Add(option);
        command.SetAction(
            async (parsed, token) =>
            {
                BuildOptions options = new()
                {
                    Context = parsed.GetRequiredValue(directory),
                    Tags = parsed.GetRequiredValue(tags),
                    Dockerfile = parsed.GetValue(file),
                    DockerfileText = parsed.GetValue(file) == "-" ? await Console.In.ReadToEndAsync(token) : null,
                    Target = parsed.GetValue(target),
                    Args = Pairs(parsed.GetValue(args), Environment.GetEnvironmentVariable),
                    Labels = Pairs(parsed.GetValue(labels), static _ => ""),
                    Secrets = ReadSecrets(parsed.GetValue(secrets) ?? []),
                    ExtraHosts = parsed.GetValue(hosts) ?? [],
                    NoNetwork = parsed.GetValue(network) == "none",
                    Platforms = [.. (parsed.GetValue(platform) ?? []).SelectMany(list => list.Split(','))],
                    Node = parsed.GetValue(node),
                    NoCache = parsed.GetValue(noCache) || parsed.GetValue(uncached) is [_, ..],
                    Contexts = Pairs(parsed.GetValue(contexts), static _ => ""),
                    Pull = parsed.GetValue(pull),
                };
                using var cluster = shared.Connect(parsed);
                var isQuiet = parsed.GetValue(quiet);
                var digest = await BuildClient.BuildAsync(
                    cluster,
                    options,
                    isQuiet || parsed.GetValue(progress) is "quiet" or "none" ? TextWriter.Null : Console.Error,
                    token
                );
                foreach (var warning in docker.Warnings(parsed, options.Tags))
                    await Console.Error.WriteLineAsync($"warning: {warning}");
                if (parsed.GetValue(idFile) is { } path)
                    await File.WriteAllTextAsync(path, digest, token);
                foreach (var line in isQuiet ? [digest] : options.Tags.Select(tag => $"{tag} built ({digest})"))
                    Console.WriteLine(line);
                return 0;
            }
        );
        return command;
    }

    /// <param name="valueOf">Gives the value of a name without one; null leaves it out.</param>
    static Dictionary<string, string> Pairs(string[]? texts, Func<string, string?> valueOf)
    {
        Dictionary<string, string> pairs = [];
        foreach (var text in texts ?? [])
        {
            var parts = text.Split('=', 2);
            if (parts[0].Length == 0)
                throw new CliException($"\"{text}\" is not NAME=VALUE");
            if ((parts.ElementAtOrDefault(1) ?? valueOf(parts[0])) is { } value)
                pairs[parts[0]] = value;
        }

        return pairs;
    }

    static Dictionary<string, byte[]> ReadSecrets(string[] texts)
    {
        Dictionary<string, byte[]> secrets = [];
        foreach (var text in texts)
        {
            var fields = Pairs(text.Split(','), static _ => "");
            var type = fields.GetValueOrDefault("type");
            if (
                fields.GetValueOrDefault("id") is not { Length: > 0 } id
                || fields.Keys.Except(["id", "type", "src", "source", "env"]).Any()
                || type is not (null or "file" or "env")
            )
                throw new CliException("--secret takes id=ID,src=FILE or id=ID,env=VARIABLE");
            var source = fields.GetValueOrDefault("src") ?? fields.GetValueOrDefault("source");
            // As in Docker, an id alone names a variable if there is one, or else a file.
            var isVariable =
                type == "env" || (type is null && source is null && Environment.GetEnvironmentVariable(id) is not null);
            secrets[id] =
                (fields.GetValueOrDefault("env") ?? (isVariable ? source ?? id : null)) is { } variable
                    ? Encoding.UTF8.GetBytes(
                        Environment.GetEnvironmentVariable(variable)
                            ?? throw new CliException($"secret {id}: the environment variable {variable} is not set")
                    )
                : File.Exists(source ?? id) ? File.ReadAllBytes(source ?? id)
                : throw new CliException($"secret {id}: the file {source ?? id} does not exist");
        }

        return secrets;
    }
}
