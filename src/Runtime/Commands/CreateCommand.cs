using Orchestrator.Runtime.Launch;
using Orchestrator.Runtime.Syscalls;

namespace Orchestrator.Runtime.Commands;

/// <summary>`create ID`: sets the container up; its process waits for `start`.</summary>
static class CreateCommand
{
    public static readonly string[] Flags = ["bundle,b=", "config,f=", "pid-file=", "console-socket=", "no-pivot", "preserve-fds=", "no-new-keyring", "pidfd-socket="];

    public static int Run(string[] arguments, Surroundings around)
    {
        var options = Options.Parse(arguments, Flags);
        var (request, config) = (Read(options), Config(options)); // whose file may be one of the descriptors that are closed now: /dev/fd/63
        InheritedDescriptors.Close(request.PreservedDescriptors, around.Log.ErrorDescriptor);
        Kernel.ReleaseSignals();
        using var container = new ContainerLaunch(around.States, around.Log.Warn, around.Systemd).Begin(request, waitsForStart: true, config);
        around.Log.Debug($"created {request.Id} with process {container.State.Pid}");
        return 0;
    }

    public static LaunchOptions Read(Options options) =>
        new(options.Single("exactly one container id"), Bundle(options), options.Value("pid-file"), options.Value("console-socket"), options.Has("no-pivot"), Preserved(options))
        {
            PidfdSocket = options.Value("pidfd-socket"), KeepsKeyring = options.Has("no-new-keyring"), ListenDescriptors = ListenDescriptors.Count(), TellsManager = true,
        };

    /// <summary>The text of the bundle's config.json, or of the file that --config names from where the caller stands (crun(1), "create").</summary>
    public static byte[] Config(Options options)
    {
        const string usual = "config.json"; // which crun takes for the bundle's even when it is named
        return ContainerLaunch.ReadConfig(options.Value("config") is { } file and not usual ? Path.GetFullPath(file) : Path.Combine(Bundle(options), usual));
    }

    static string Bundle(Options options) => Path.GetFullPath(options.Value("bundle") ?? ".");

    /// <summary>How many descriptors above 2 the program gets: those of socket activation (sd_listen_fds(3)) and those asked for.</summary>
    public static int Preserved(Options options)
    {
        const int most = 1000;
        var preserved = options.Number("preserve-fds", 0) + ListenDescriptors.Count();
        return preserved <= most ? preserved : throw new UsageException($"--preserve-fds: at most {most}");
    }
}
