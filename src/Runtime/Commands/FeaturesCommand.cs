using Orchestrator.Runtime.Spec;
using Orchestrator.Runtime.Syscalls;

namespace Orchestrator.Runtime.Commands;

/// <summary>`features`: what this runtime supports (features.md of the OCI runtime specification).</summary>
static class FeaturesCommand
{
    const ulong NewListener = 1 << 3; // SECCOMP_FILTER_FLAG_NEW_LISTENER, without which the youngest flag makes no sense

    // Every kernel that orun runs on has these.
    static readonly string[] FilterFlags = ["SECCOMP_FILTER_FLAG_LOG", "SECCOMP_FILTER_FLAG_SPEC_ALLOW", "SECCOMP_FILTER_FLAG_TSYNC"];

    public static int Run()
    {
        string[] known = [.. FilterFlags, "SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV"];
        var supported = Kernel.KnowsFilterFlags(NewListener | ConfigReader.WaitKillable) ? known : FilterFlags;
        Log.Print($$$$"""
            {"ociVersionMin":"1.0.0","ociVersionMax":"{{{{SpecCommand.OciVersion}}}}",
             "hooks":["prestart","createRuntime","createContainer","startContainer","poststart","poststop"],
             "mountOptions":["async","atime","bind","defaults","dev","diratime","dirsync","exec","idmap","iversion","lazytime","loud","mand","noatime","nodev","nodiratime","noexec",
              "noiversion","nolazytime","nomand","norelatime","nostrictatime","nosuid","nosymfollow","private","ratime","rbind","rdev","rdiratime","relatime","remount","rexec","ridmap",
              "rnoatime","rnodev","rnodiratime","rnoexec","rnorelatime","rnostrictatime","rnosuid","rnosymfollow","ro","rprivate",
              "rrelatime","rro","rrw","rshared","rslave","rstrictatime","rsuid","rsymfollow","runbindable","rw","shared","silent","slave",
              "strictatime","suid","symfollow","sync","tmpcopyup","unbindable"],
             "linux":{"namespaces":["cgroup","ipc","mount","network","pid","time","user","uts"],
              "capabilities":[{{{{List(Enumerable.Range(0, CapabilityNames.Count).Select(CapabilityNames.Name))}}}}],
              "cgroup":{"v1":true,"v2":true,"systemd":true,"systemdUser":false,"rdma":true},
              "seccomp":{"enabled":true,
               "actions":["SCMP_ACT_ALLOW","SCMP_ACT_ERRNO","SCMP_ACT_KILL","SCMP_ACT_KILL_PROCESS","SCMP_ACT_KILL_THREAD","SCMP_ACT_LOG",
                "SCMP_ACT_NOTIFY","SCMP_ACT_TRACE","SCMP_ACT_TRAP"],
               "operators":["SCMP_CMP_EQ","SCMP_CMP_GE","SCMP_CMP_GT","SCMP_CMP_LE","SCMP_CMP_LT","SCMP_CMP_MASKED_EQ","SCMP_CMP_NE"],
               "archs":[{{{{List(SeccompFilter.Architectures)}}}}],
               "knownFlags":[{{{{List(known)}}}}],
               "supportedFlags":[{{{{List(supported)}}}}]},
              "apparmor":{"enabled":true},"selinux":{"enabled":false},"intelRdt":{"enabled":false},"netDevices":{"enabled":false},
              "memoryPolicy":{"modes":[{{{{List(ConfigReader.MemoryPolicyModes)}}}}],"flags":[{{{{List(ConfigReader.MemoryPolicyFlags)}}}}]},
              "mountExtensions":{"idmap":{"enabled":true} } } }

            """);
        return 0;
    }

    static string List(IEnumerable<string> names) => string.Join(',', names.Select(name => $"\"{name}\""));
}
