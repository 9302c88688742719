using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Architecture;

/// <summary>eng/install.sh with the real apt, and a repository whose packages would each enable a service.</summary>
public sealed class PackageLayerTests : IAsyncLifetime
{
    const string Repository = """
        cd "$0"
        for name in probe-a probe-b probe-c probe-library; do
          mkdir -m 755 -p $name $name/DEBIAN $name/bin
          printf 'Package: %s\nVersion: 1:1\nArchitecture: all\nMaintainer: none\nDescription: test\n' $name >$name/DEBIAN/control
          [ $name = probe-library ] || echo 'Depends: probe-library' >>$name/DEBIAN/control
          printf '#!/bin/sh\ntouch %s/enabled\n' "$0" >$name/DEBIAN/postinst
          printf '#!/bin/sh\necho %s "$@"\n' $name >$name/bin/$name
          chmod 755 $name/DEBIAN/postinst
          chmod 4755 $name/bin/$name
          dpkg-deb --build $name >&2
          cat $name/DEBIAN/control
          printf 'Filename: ./%s\nSize: %s\nSHA256: %.64s\n\n' $name.deb $(stat -c %s $name.deb) "$(sha256sum $name.deb)"
        done >Packages
        echo "deb [trusted=yes] copy:$0 ./" >sources.list
        echo "Dir::Etc::SourceList \"$0/sources.list\"; Dir::Etc::SourceParts \"-\";" >apt.conf
        echo "APT::Update::Post-Invoke { \"touch $0/enabled\"; };" >>apt.conf
        """;

    readonly string _work = Directory.CreateTempSubdirectory("layer-").FullName;

    public Task InitializeAsync() => Shell.RunAsync("sh", "-ec", Repository, _work);

    public Task DisposeAsync() => Shell.RunAsync("rm", "-rf", _work);

    [Fact]
    public async Task Missing_programs_are_visible_to_the_script_alone_and_no_hook_runs()
    {
        var result = await RunAsync(
            """need probe-a; need probe-b; need probe-c; probe-a "$1"; probe-c; /usr/bin/probe-library; package_version probe-b"""
        );

        Assert.Equal(["probe-a two  words", "probe-c", "probe-library", "1:1"], result.Succeeded().Lines);
        Assert.Contains($"unpacking into {_work}/orchestrator", result.Error, StringComparison.Ordinal);
        Assert.False(File.Exists("/usr/bin/probe-a"));
        Assert.False(File.Exists($"{_work}/enabled"));
        Assert.Empty((await Shell.RunAsync("find", $"{_work}/orchestrator", "-type", "f", "-perm", "/6000")).Lines);
    }

    [Fact]
    public async Task A_command_on_the_path_needs_no_package()
    {
        var result = await RunAsync($"PATH+=:{_work}/probe-a/bin; need probe-a; probe-a");

        Assert.Equal(["probe-a"], result.Succeeded().Lines);
        Assert.False(Directory.Exists($"{_work}/orchestrator"));
    }

    [Fact]
    public async Task Only_what_the_distribution_lacks_is_asked_for()
    {
        var result = await RunAsync("need probe-a probe-unknown");

        Assert.Equal(1, result.ExitCode);
        Assert.Equal(
            ["please install probe-unknown"],
            result.Error.Split('\n').Where(line => line.StartsWith("please", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task Without_apt_the_missing_command_is_named()
    {
        var result = await RunAsync($"ln -s /bin/sed {_work}; PATH={_work}; need nftables");

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("please install nft (nftables on Debian)", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_interrupted_run_leaves_no_partial_layer()
    {
        var interrupted = await RunAsync("link_alternatives() { kill -TERM 0; }; need probe-a");

        Assert.NotEqual(0, interrupted.ExitCode);
        Assert.Empty(Directory.GetFileSystemEntries($"{_work}/orchestrator/packages/layers"));
        Assert.False(Directory.Exists($"{_work}/orchestrator/packages/partial"));
        Assert.Equal(["probe-a"], (await RunAsync("need probe-a; probe-a")).Succeeded().Lines);
    }

    Task<ShellResult> RunAsync(string script) =>
        Shell.TryAsync(
            "setsid",
            "--wait",
            "env",
            "--unset=ORCH_PACKAGES",
            $"APT_CONFIG={_work}/apt.conf",
            $"XDG_CACHE_HOME={_work}",
            "bash",
            "-ec",
            $"cd \"$0\"; source eng/install.sh; {script}",
            RepoRoot.Path,
            "two  words"
        );
}
