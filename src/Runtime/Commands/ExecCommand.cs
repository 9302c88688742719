using System.Globalization;
using System.Text;
using Orchestrator.Runtime.Cgroups;
using Orchestrator.Runtime.Launch;
using Orchestrator.Runtime.Plan;
using Orchestrator.Runtime.Spec;
using Orchestrator.Runtime.State;
using Orchestrator.Runtime.Syscalls;

namespace Orchestrator.Runtime.Commands;

/// <summary>`exec ID CMD...` or `exec -p process.json ID`: a further process in a running container; its exit code is the process's.</summary>
static class ExecCommand
{
    const int PidFileMode = 0x1A4; // 0644

    static readonly string[] Flags =
    [
        "process,p=", "detach,d", "cwd=", "env,e=", "user,u=", "additional-gids,g=", "tty,t", "console-socket=", "pid-file=", "no-new-privs",
        "preserve-fds=", "cap,c=", "ignore-paused", "process-label=", "apparmor=", "cgroup=", "pidfd-socket=",
    ];

    public static int Run(string[] arguments, Surroundings around)
    {
        var options = Options.Parse(arguments, Flags);
        if (options.Operands.Length == 0) throw new UsageException("exec requires a container id and a command");
        var said = options.Value("process") is { } file ? Kernel.ReadFile(file) : null; // which may be one of those that are closed now: /dev/fd/63
        InheritedDescriptors.Close(CreateCommand.Preserved(options), around.Log.ErrorDescriptor);
        using var terminal = options.Has("detach") ? null : new Terminal();
        Launched process;
        try
        {
            process = Start(options, said, around, terminal);
        }
        catch (Exception e) when (e is not UsageException)
        {
            throw new ExecFailedException(e);
        }

        using (process) return terminal is null ? 0 : Foreground.Wait(process, terminal);
    }

    static Launched Start(Options options, byte[]? said, Surroundings around, Terminal? terminal)
    {
        HostProbe.ProtectOwnProgram();
        var state = around.States.Load(options.Operands[0]);
        var config = around.States.LoadConfig(state.Id);
        var spec = Process(options, said is null ? null : ConfigReader.ReadProcess(said, []), config, around);
        using var init = ProcessClock.OpenIfAlive(state) ?? throw new ContainerException($"cannot exec in a stopped container (container not running: {state.Id})");
        if (!options.Has("ignore-paused") && CgroupFreezer.IsFrozen(state.Cgroups)) throw new ContainerException("cannot exec in a paused container (use --ignore-paused to override)");
        var cgroups = SubCgroup.Of(state.Cgroups, options.Values("cgroup"));
        spec = HomeDirectory.Complete(spec, $"/proc/{state.Pid}/root");
        var plan = LaunchPlanner.Plan(new ExecRequest
        {
            Process = spec, Host = HostProbe.Read(config with { Process = spec }, state.Bundle), Cgroups = cgroups.Membership(), Id = state.Id,
            Namespaces = ContainerNamespaces.Different(state.Pid), Linux = config.Linux, PreservedDescriptors = CreateCommand.Preserved(options),
        });
        foreach (var warning in plan.Warnings) around.Log.Warn(warning);
        using var console = ConsoleSocket.Connect(spec, options.Value("console-socket"), terminal);
        List<(Slot, Fd)> given = [(Slots.Init, init)];
        if (console is not null) given.Add((Slots.ConsoleSocket, console));
        StandardStreams.Share(0, 1, 2);
        var score = OomScore.Take(spec.OomScoreAdj);
        List<(Fd, CloneFlags)> entered = ContainerNamespaces.HasOwnPids(state.Pid) ? [(init, CloneFlags.NEWPID)] : [];
        // Its number may be a process of the host by now, whose namespaces were compared instead.
        if (!ProcessClock.IsAlive(state)) throw new ContainerException($"the container has stopped: {state.Id}");
        var process = StartIn(cgroups, options.Values("cgroup").Count == 0 ? state.Pid : null, cgroup => Launched.Start(plan, given, cgroup, entered));
        try
        {
            if (process.Next() == Milestone.ListenerMade)
            {
                SeccompAgent.Serve(process, config.Linux.Seccomp!, state, ContainerStatus.Running); // only a profile makes a listener
                process.Next();
            }

            OomScore.GiveBack(score);
            if (spec.Terminal && options.Value("console-socket") is null) terminal?.Take();
            PidfdSocket.Tell(options.Value("pidfd-socket"), process.PidFd);
            if (options.Value("pid-file") is { } file)
                Kernel.ReplaceFile(file, Encoding.ASCII.GetBytes(process.Pid.ToString(CultureInfo.InvariantCulture)), PidFileMode);
            return process;
        }
        catch
        {
            process.Abandon();
            process.Dispose();
            throw;
        }
    }

    /// <summary>
    /// A container that manages cgroups itself, as with systemd or an engine inside, keeps its processes below its own cgroup, which then takes none, or has left it, and it is gone: a command
    /// goes to where the first process is. Source: cgroups(7), "no internal processes".
    /// </summary>
    /// <param name="first">The container's first process; null when it was said where the command belongs.</param>
    static Launched StartIn(ContainerCgroups cgroups, int? first, Func<Fd?, Launched> start)
    {
        try
        {
            using var own = cgroups.OpenUnified();
            return start(own);
        }
        catch (SyscallException closed) when (closed.Errno is Errno.EBUSY or Errno.ENOENT && cgroups.HasUnified && first is { } pid)
        {
            const string unified = "0::"; // cgroups(7), /proc/PID/cgroup
            var line = Kernel.ReadText($"/proc/{pid}/cgroup").Split('\n').First(each => each.StartsWith(unified, StringComparison.Ordinal));
            using var present = Kernel.Open(CgroupLayout.Read().Hierarchies[^1].MountPoint + line[unified.Length..], O.PATH | O.DIRECTORY);
            return start(present);
        }
    }

    static ProcessSpec Process(Options options, ProcessSpec? said, ContainerConfig config, Surroundings around)
    {
        var command = options.Operands[1..];
        if (command.Length == 0 && said is null) throw new UsageException("exec requires a command");
        var basis = said ?? config.Process ?? throw new ConfigException("process", "is missing");
        var user = options.Value("user") is { } text ? User(text, basis.User) : basis.User;
        var groups = options.Values("additional-gids").SelectMany(list => list.Split(',')).Select(group => Id("additional-gids", group));
        return basis with
        {
            Args = command.Length > 0 ? command : basis.Args,
            Terminal = options.Has("tty") || said is { Terminal: true },
            Cwd = options.Value("cwd") ?? basis.Cwd,
            Env = [.. basis.Env, .. options.Values("env")],
            User = user with { AdditionalGids = [.. user.AdditionalGids, .. groups] },
            Capabilities = Capabilities(options, basis.Capabilities, around),
            AppArmorProfile = options.Value("apparmor") ?? basis.AppArmorProfile,
            SelinuxLabel = options.Value("process-label") ?? basis.SelinuxLabel,
            NoNewPrivileges = basis.NoNewPrivileges || options.Has("no-new-privs"),
        };
    }

    // Never inheritable, and ambient only what the container has as inheritable: those pass on to whatever a user's program executes (CVE-2022-29162).
    static CapabilitySpec? Capabilities(Options options, CapabilitySpec? basis, Surroundings around)
    {
        ulong more = 0;
        foreach (var name in options.Values("cap"))
        {
            var number = CapabilityNames.Number(name);
            if (number < 0) around.Log.Warn($"--cap: ignoring unknown capability {name}");
            else more |= 1UL << number;
        }

        if (more == 0) return basis;
        basis ??= new CapabilitySpec(0, 0, 0, 0, 0);
        return basis with { Bounding = basis.Bounding | more, Effective = basis.Effective | more, Permitted = basis.Permitted | more, Ambient = basis.Ambient | (more & basis.Inheritable) };
    }

    // Numbers only: names would have to be looked up in files that the container can write.
    static UserSpec User(string text, UserSpec basis)
    {
        var parts = text.Split(':');
        if (parts.Length > 2) throw new UsageException($"--user: '{text}' is not UID or UID:GID");
        return basis with { Uid = Id("user", parts[0]), Gid = parts.Length == 2 ? Id("user", parts[1]) : basis.Gid };
    }

    static uint Id(string flag, string text) =>
        uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id) && id != uint.MaxValue
            ? id : throw new UsageException($"--{flag}: '{text}' is not a numeric id from 0 to 4294967294");
}
