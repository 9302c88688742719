using System.CommandLine;
using Orchestrator.Daemon.Hosting;
using Orchestrator.NodeHost.Hosting;

namespace Orchestrator.Daemon.Commands;

/// <summary><c>orchd config check</c>: whether the file and the environment are as they can be meant.</summary>
static class ConfigCommand
{
    public static Command Create(RootCommand root)
    {
        var file = new Option<string>(Configuration.FileOption) { Description = "the configuration file", DefaultValueFactory = _ => Configuration.DefaultFile };
        var check = new Command("check",
            "Validate the configuration file and the ORCHD_ variables. Exits with 1 if they are invalid.\n"
            + "Example: orchd config check --config new.yaml") { file };
        check.SetAction(parsed =>
        {
            var path = parsed.GetValue(file)!; // has a default
            if (!File.Exists(path)) throw new StartException($"{path} does not exist");
            var (settings, problems) = Configuration.Check(root, path, Environment.GetEnvironmentVariables());
            foreach (var problem in problems) Console.Error.WriteLine(problem);
            if (problems.Count > 0) return 1;
            Console.WriteLine($"{path}: {settings} settings, all valid");
            return 0;
        });
        return new Command("config",
            "Manage the configuration.\n"
            + "Example: orchd config check") { check };
    }
}
