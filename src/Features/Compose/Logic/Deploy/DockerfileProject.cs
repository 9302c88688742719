using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Orchestrator.Compose.Conversion;

namespace Orchestrator.Compose.Deploy;

/// <summary>The Compose file that a Dockerfile stands for, with the processes of a Procfile beside it.</summary>
public static partial class DockerfileProject
{
    const string Web = "web",
        Migration = "release",
        Image = "application";

    /// <summary>What a Procfile's <c>$PORT</c> is if nothing tells, as in Foreman and Dokku.</summary>
    const int DefaultPort = 5000;

    /// <summary>Whether a file that <c>-f</c> names is one, by the names that Docker's documentation suggests.</summary>
    public static bool IsDockerfile(string path) =>
        Path.GetFileName(path).ToUpperInvariant().Split('.') is var parts
        && parts.Any(part => part is "DOCKERFILE" or "CONTAINERFILE")
        && parts[^1] is not ("YAML" or "YML" or "JSON");

    /// <param name="path">Of the Dockerfile, from the build context.</param>
    /// <param name="procfile">Null without one.</param>
    /// <exception cref="FormatException">A line of the Procfile is invalid.</exception>
    public static string Compose(string path, string dockerfile, string? procfile, DeploySettings settings)
    {
        var processes = Processes(procfile ?? "");
        // The image's own command is the site, or the only worker.
        if (!processes.ContainsKey(Web) && (!settings.HasNoSite || processes.Keys.All(name => name == Migration)))
            processes.Insert(0, Web, null);
        var port = settings.Port ?? WebService.PortOf(dockerfile) ?? DefaultPort;
        var builder = processes.ContainsKey(Web) ? Web : processes.Keys.First(name => name != Migration);
        JsonObject services = [];
        foreach (var (name, command) in processes)
        {
            var getsPort = name == Web && command is not null && !settings.HasNoSite;
            services[name] = new JsonObject().Set(
                ("build", name == builder ? Json.Object(("context", "."), ("dockerfile", Literal(path))) : null),
                ("image", processes.Count > 1 ? Image : null),
                ("command", command is null ? null : Json.Strings("/bin/sh", "-c", Literal(command))),
                ("env_file", Json.List(Json.Object(("path", ".env"), ("required", false)))),
                ("environment", getsPort ? Json.Object(("PORT", $"{port}")) : null),
                ("expose", getsPort ? Json.Strings($"{port}") : null),
                ("restart", name is Migration or Web ? null : "always"),
                (
                    "depends_on",
                    name != Migration && processes.ContainsKey(Migration)
                        ? Json.Object((Migration, Json.Object(("condition", ServiceShape.Completed))))
                        : null
                )
            );
        }

        return new JsonObject { ["services"] = services }.ToJsonString();
    }

    static string Literal(string text) => text.Replace("$", "$$", StringComparison.Ordinal);

    static OrderedDictionary<string, string?> Processes(string procfile)
    {
        OrderedDictionary<string, string?> processes = [];
        foreach (
            var (index, line) in procfile.ReplaceLineEndings("\n").Split('\n', StringSplitOptions.TrimEntries).Index()
        )
        {
            if (line is [] or ['#', ..])
                continue;
            if (Process().Match(line) is not { Success: true, Groups: [_, var name, var command] })
                throw new FormatException($"{index + 1}: expected a process, such as web: gunicorn app:app");
            if (!processes.TryAdd(name.Value, command.Value))
                throw new FormatException($"{index + 1}: the process {name} is defined twice");
        }

        return processes;
    }

    [GeneratedRegex(@"^([A-Za-z0-9][-A-Za-z0-9_]*)\s*:\s*([^\0]+)\z")]
    private static partial Regex Process();
}
