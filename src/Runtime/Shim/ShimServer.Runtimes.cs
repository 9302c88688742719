using System.Globalization;
using System.Text;
using Orchestrator.Runtime.Cgroups;
using Orchestrator.Runtime.Launch;
using Orchestrator.Runtime.Spec;
using Orchestrator.Runtime.Syscalls;

namespace Orchestrator.Runtime.Shim;

/// <summary>
/// Containers of another OCI runtime, driven by runc's command line. Its state is in the pod's directory.
/// </summary>
sealed partial class ShimServer
{
    /// <summary>Runs a command of the container's runtime; <paramref name="done"/> gets its errors.</summary>
    void Spawn(
        PodContainer container,
        IReadOnlyList<string> arguments,
        StandardPipes? pipes,
        Action<WaitStatus, string> done
    )
    {
        if (container.Runtime is not { } runtime)
        {
            _children.Add(ChildCommand.Start(arguments, _root, pipes, done));
            return;
        }

        // The standard error of `create` is the container's, so errors are read from a log.
        var log = $"{_directory}/{container.Record.Id}.{arguments[0]}.log";
        string[] command =
        [
            runtime,
            "--root",
            $"{_directory}/runtime",
            "--log",
            log,
            "--log-format",
            "json",
            .. arguments,
        ];
        _children.Add(ChildCommand.StartOther(command, pipes, status => done(status, TakeLastMessage(log))));
    }

    static string TakeLastMessage(string log)
    {
        var line = Kernel.TryReadText(log)?.TrimEnd().Split('\n')[^1] ?? "";
        Kernel.RemoveFile(log);
        try
        {
            var walk = new JsonWalk(Encoding.UTF8.GetBytes(line), []);
            for (walk.Enter(); walk.Field() is { } name; walk.Skip())
            {
                if (name == "msg")
                    return walk.String();
            }

            return line;
        }
        catch (ConfigException)
        {
            return line; // empty, or not JSON
        }
    }

    void CreateWithOther(
        Connection connection,
        PodContainer container,
        string bundle,
        IEnumerable<string> console,
        StandardPipes pipes
    )
    {
        var (id, pidFile) = (container.Record.Id, $"{bundle}/pid");
        var config = ConfigReader.Read(ContainerLaunch.ReadConfig($"{bundle}/config.json"), []);
        var cgroups = ContainerCgroups.At(CgroupLayout.Read(), ContainerCgroups.PathOf(config, id));
        Spawn(
            container,
            ["create", "--bundle", bundle, "--pid-file", pidFile, .. console, id],
            pipes,
            (status, errors) =>
            {
                connection.IsBusy = false;
                if (
                    status.ExitCode == 0
                    && int.TryParse(Kernel.TryReadText(pidFile), CultureInfo.InvariantCulture, out var pid)
                    && pid > 1
                )
                    Created(connection, container, pid, cgroups);
                else
                    NotCreated(connection, container, status, errors);
            }
        );
    }
}
