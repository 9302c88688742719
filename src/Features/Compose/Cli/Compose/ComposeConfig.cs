using System.CommandLine;
using System.Text.Json;
using Orchestrator.Compose.Loading;
using Orchestrator.Manifests.Text;

namespace Orchestrator.Cli.Commands.Applications.Compose;

/// <summary><c>orch compose config</c>.</summary>
static class ComposeConfig
{
    public static Command Create(ComposeOptions options)
    {
        var services = ComposeOptions.Services();
        Option<string> format = new("--format") { Description = "yaml (the default) or json" };
        format.AcceptOnlyFromAmong("yaml", "json");
        Option<bool> quiet = new("--quiet", "-q") { Description = "only check the file" };
        Option<string> output = new("--output", "-o") { Description = "write to this file" };
        (Option<bool> Flag, Func<Project, IEnumerable<string>> Lines)[] lists =
        [
            (Only("services", "the names of the services"), project => project.Selected),
            (Only("volumes", "the names of the volumes in use"), project => ProjectLists.Used(project, "volumes")),
            (Only("networks", "the names of the networks in use"), project => ProjectLists.Used(project, "networks")),
            (Only("profiles", "the names of all profiles"), ProjectLists.Profiles),
            (Only("images", "the names of the images"), ProjectLists.Images),
            (Only("environment", "the variables for interpolation"), ProjectLists.Variables),
        ];
        Command command = new("config", "Print the merged and interpolated Compose file. Needs no cluster.")
        {
            services,
            format,
            quiet,
            output,
        };
        foreach (var (flag, _) in lists)
            command.Add(flag);
        command.SetAction(parsed =>
        {
            var project = options.Load(parsed, parsed.GetValue(services));
            if (!options.Report(project))
                return 1;
            if (parsed.GetValue(quiet))
                return 0;
            var text =
                Array.Find(lists, each => parsed.GetValue(each.Flag)).Lines is { } lines
                    ? string.Concat(lines(project).Select(line => $"{line}\n"))
                : parsed.GetValue(format) == "json"
                    ? $"{project.ToJson()?.ToJsonString(new JsonSerializerOptions { WriteIndented = true })}\n"
                : YamlWriter.Write(project.ToJson());
            if (parsed.GetValue(output) is { } path)
                File.WriteAllText(path, text);
            else
                Console.Write(text);
            return 0;
        });
        return command;
    }

    static Option<bool> Only(string name, string what) => new($"--{name}") { Description = $"print only {what}" };
}
