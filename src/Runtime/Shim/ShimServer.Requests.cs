using Orchestrator.Runtime.Cgroups;
using Orchestrator.Runtime.Launch;
using Orchestrator.Runtime.Spec;
using Orchestrator.Runtime.State;
using Orchestrator.Runtime.Syscalls;

namespace Orchestrator.Runtime.Shim;

sealed partial class ShimServer
{
    void Serve(Connection connection)
    {
        while (connection is { IsOpen: true, IsBusy: false, Attached: null } && connection.NextLine() is { } line)
        {
            try
            {
                Handle(connection, Request.Parse(line));
            }
            catch (Exception e) when (e is ConfigException or ContainerException or SyscallException or LaunchException or CgroupException or InvalidOperationException)
            {
                connection.IsBusy = false;
                connection.Send(Answer.Failed(e.Message));
            }
        }

        if (connection.Attached is { } container) Type(connection, container);
    }

    void Handle(Connection connection, Request request)
    {
        switch (request.Op)
        {
            case "create": Create(connection, request); break;
            case "start": Start(connection, Find(request.Id)); break;
            case "kill": Kill(connection, Find(request.Id), request.Signal); break;
            case "delete": Delete(connection, Find(request.Id)); break;
            case "list": connection.Send(Containers()); break;
            case "wait":
                connection.Watches = true;
                connection.Send(Containers());
                break;
            case "attach": Attach(connection, Find(request.Id), endsInput: request.Stdin); break;
            case "stop": Stop(connection); break;
            case "fence":
                PutOffFence(request);
                connection.Send(Answer.Ok());
                break;
            case "unfence":
                LiftFence();
                connection.Send(Answer.Ok());
                break;
            default: throw new ConfigException("op", $"unknown operation '{request.Op}'");
        }
    }

    void Create(Connection connection, Request request)
    {
        if (_fence.HasFallen) throw new ContainerException("the pod is fenced: its node must not run it");
        if (!StateDirectory.IsId(request.Id)) throw new ConfigException("id", $"'{request.Id}' is not a container id");
        if (!request.Bundle.StartsWith('/')) throw new ConfigException("bundle", "must be an absolute path");
        if (!request.Log.StartsWith('/')) throw new ConfigException("log", "must be an absolute path");
        if (request.Runtime is [not '/', ..]) throw new ConfigException("runtime", "must be an absolute path");
        if (_containers.ContainsKey(request.Id)) throw new ContainerException($"container {request.Id} exists already");
        var log = new LogFile(request.Log, request.LogMaxBytes, request.LogMaxFiles, Trouble);
        using var pipes = new StandardPipes(withInput: request is { Stdin: true, Terminal: false });
        var container = new PodContainer(request.Id, log,
            new LogStream(pipes.NearOutput, "stdout"u8, log, request.ExactLogEnd),
            new LogStream(pipes.NearErrors, "stderr"u8, log, request.ExactLogEnd)
        )
        {
            Input = pipes.NearInput is { } near ? new ContainerInput(near) : null,
            StopSignal = request.Signal == 0 ? Terminate : request.Signal,
            Runtime = request.Runtime.Length > 0 ? request.Runtime : null,
        };
        try
        {
            if (request.Terminal) container.Console = new ConsoleInbox($"{_directory}/tty{_consoles++ % MostConsoles}");
            Kernel.RemoveFile(ExitFile(request.Id));
            if (container.Runtime is null && TryLaunch(connection, request, container, pipes)) return;
            IEnumerable<string> console = container.Console is { } inbox ? ["--console-socket", inbox.Path] : [];
            if (container.Runtime is not null) CreateWithOther(connection, container, request.Bundle, console, pipes);
            else
                Spawn(
                    container,
                    ["create", "--bundle", request.Bundle, .. console, request.Id],
                    pipes,
                    (status, errors) => Created(connection, container, status, errors)
                );
        }
        catch
        {
            container.Dispose();
            throw;
        }

        _containers.Add(request.Id, container);
        connection.IsBusy = true;
    }

    void Created(Connection connection, PodContainer container, WaitStatus status, string errors)
    {
        connection.IsBusy = false;
        if (status.ExitCode == 0 && _states.TryLoad(container.Record.Id) is { } state)
            Created(connection, container, state.Pid, state.Cgroups);
        else NotCreated(connection, container, status, errors);
    }

    void NotCreated(Connection connection, PodContainer container, WaitStatus status, string errors)
    {
        var id = container.Record.Id;
        _containers.Remove(id);
        container.Dispose();
        connection.Send(Answer.Failed(errors.Length > 0 ? errors : $"create {id}: ended with {status.ExitCode}"));
    }

    void Created(Connection connection, PodContainer container, int pid, ContainerCgroups? cgroups)
    {
        container.Created(
            pid,
            cgroups?.Directories.FirstOrDefault(directory => directory.Controllers.Contains("memory"))
        );
        TakeConsoleOrKill(container);
        if (_strays.Remove(pid, out var ended)) Exited(container, ended);
        else GuardOrKill(container);
        connection.Send(Answer.Ok(json => json.WriteNumber("pid", pid)));
    }

    void Start(Connection connection, PodContainer container)
    {
        if (container.Record.Status != ContainerRecord.Created || container.Record.StartedAt is not null)
            throw new ContainerException($"container {container.Record.Id} can't be started: it is {container.Record.Status}");
        if (_fence.HasFallen) throw new ContainerException("the pod is fenced: its node must not run it");
        container.Starting();
        if (container.Program is not null)
        {
            StartLaunched(connection, container);
            return;
        }

        Command(connection, container, ["start", container.Record.Id], succeeded =>
        {
            if (succeeded) container.Started();
            else container.NotStarted();
        });
    }

    void Kill(Connection connection, PodContainer container, int signal)
    {
        if (signal == 0) throw new ConfigException("signal", "is missing");
        // The pid is the shim's own child and not reaped yet, so the number can't have passed to another process.
        if (container.IsStopped) throw new ContainerException($"container {container.Record.Id} is not running");
        if (container.Runtime is not null)
        {
            // The pid may be that of a sandbox or a virtual machine.
            Command(connection, container, ["kill", container.Record.Id, $"{signal}"], static _ => { });
            return;
        }

        var errno = Kernel.Signal(container.Record.Pid, signal);
        if (errno != Errno.None) throw new SyscallException("kill", errno, $"container {container.Record.Id}");
        connection.Send(Answer.Ok());
    }

    void Delete(Connection connection, PodContainer container)
    {
        var id = container.Record.Id;
        if (!container.IsStopped) throw new ContainerException($"container {id} can't be deleted: it is {container.Record.Status}");
        if (container.Remains is { } remains && ContainerEnd.TryDelete(_states, remains))
        {
            Forget(container);
            connection.Send(Answer.Ok());
            return;
        }

        Command(connection, container, ["delete", id], succeeded =>
        {
            if (succeeded) Forget(container);
        });
    }

    void Forget(PodContainer container)
    {
        _containers.Remove(container.Record.Id);
        container.Dispose();
        Kernel.RemoveFile(ExitFile(container.Record.Id));
    }

    void Command(Connection connection, PodContainer container, IReadOnlyList<string> arguments, Action<bool> done)
    {
        Spawn(container, arguments, null, (status, errors) =>
        {
            connection.IsBusy = false;
            done(status.ExitCode == 0);
            if (status.ExitCode == 0) connection.Send(Answer.Ok());
            else connection.Send(Answer.Failed(errors.Length > 0 ? errors : $"{string.Join(' ', arguments)}: ended with {status.ExitCode}"));
        });
        connection.IsBusy = true;
    }

    void Stop(Connection connection)
    {
        var running = _containers.Values.Where(container => !container.IsStopped).Select(container => container.Record.Id).ToList();
        if (running.Count > 0) throw new ContainerException($"not stopped: {string.Join(' ', running)}");
        if (!IsRead)
        {
            (_stopAsked, connection.IsBusy) = (connection, true);
            return;
        }

        Kernel.RemoveFile(_directory + "/shim.sock");
        Kernel.RemoveFile(_directory + "/shim.pid");
        connection.Send(Answer.Ok());
        _stopping = true;
    }

    PodContainer Find(string id) =>
        _containers.TryGetValue(id, out var container) && container.IsListed
            ? container : throw new ContainerException($"container {id} does not exist");

    byte[] Containers() => Answer.Ok(json =>
    {
        json.WriteStartArray("containers");
        foreach (var container in _containers.Values)
            if (container.IsListed)
                container.Record.Write(json);
        json.WriteEndArray();
    });
}
