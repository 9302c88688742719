namespace Orchestrator.Kubernetes.Conformance.Storage;

public sealed class EmptyDirTests : ConformanceTest
{
    /// <summary>The volume at /whole, and at /part the sub path that the annotation "part" names.</summary>
    const string Expanded = """
        volumes: [{name: data, emptyDir: {}}], containers.0: {
          env: [{name: PART, valueFrom.fieldRef.fieldPath: "metadata.annotations['part']"}],
          volumeMounts: [{name: data, mountPath: /whole}, {name: data, mountPath: /part, subPathExpr: $(PART)}]}
        """;

    const string Refused =
        "status: {phase: Pending, containerStatuses.0.state.waiting.reason: CreateContainerConfigError}";

    [NodeTest]
    [Row(
        [
            "EmptyDir, medium default, volume mode 0644 | (root",
            "EmptyDir, medium default, volume mode 0666 | (root",
            "EmptyDir, medium default, volume mode 0777 | (root",
            "EmptyDir, medium default, volume mode default",
        ],
        0,
        ""
    )]
    [Row(
        [
            "EmptyDir, medium memory, volume mode 0644",
            "EmptyDir, medium memory, volume mode 0666",
            "EmptyDir, medium memory, volume mode 0777",
            "EmptyDir, medium memory, volume mode default",
        ],
        0,
        "Memory"
    )]
    [Row(
        [
            "EmptyDir, medium default, volume mode 0644 | (non-root",
            "EmptyDir, medium default, volume mode 0666 | (non-root",
            "EmptyDir, medium default, volume mode 0777 | (non-root",
        ],
        1001,
        ""
    )]
    [Row(
        [
            "EmptyDir, medium memory, volume mode 0644, non-root user",
            "EmptyDir, medium memory, volume mode 0666,, non-root user",
            "EmptyDir, medium memory, volume mode 0777, non-root user",
        ],
        1001,
        "Memory"
    )]
    public async Task Anyone_writes_files_of_any_mode(int user, string medium)
    {
        var script =
            $"cd /mnt/data; stat -f -c %T .; id -u; stat -c %a . | tail -c4; for mode in 644 666 777; do echo text >$mode; chmod $mode $mode; done; {Show("data/*")}";
        var lines = await OutputAsync(
            script,
            $"securityContext: {{runAsUser: {user}, seLinuxOptions.level: s0}}, volumes: $0, containers.0.volumeMounts: $1",
            Mounted(Yaml("name: data, emptyDir.medium: $0", medium))
        );
        Assert.True(medium != "Memory" || lines[0] == "tmpfs", lines[0]);
        Assert.Equal([$"{user}", "777", "data/644 644 text", "data/666 666 text", "data/777 777 text"], lines[1..]);
    }

    [NodeTest("EmptyDir, Shared volumes between containers")]
    public async Task Containers_share_a_volume()
    {
        const string Mount = "volumeMounts: [{name: data, mountPath: /data}]";
        var lines = await OutputAsync(
            "",
            "volumes: [{name: data, emptyDir: {}}], containers: [$0, $1]",
            Container("main", "until [ -s /data/file ]; do sleep 0.2; done; cat /data/file", Mount),
            Container("writer", "echo shared >/data/file", Mount)
        );
        Assert.Equal(["shared"], lines);
    }

    [NodeTest("VolumeSubpathEnvExpansion, subpath expansion", "VolumeSubpathEnvExpansion, subpath test writes")]
    public async Task An_expanded_sub_path_is_written_and_need_not_stay_valid()
    {
        var pod = await ExpandingAsync("some/where");
        await pod.UntilAsync(Ready);
        Assert.Equal(["text"], await ExecAsync(pod, "echo text >/part/file; cat /whole/some/where/file"));
        await pod.PatchAsync("metadata.annotations.part: /absolute");
        Assert.Equal(["back"], await ExecAsync(pod, "echo back >/whole/some/where/file; cat /part/file"));
        await pod.DeleteAsync();
        await pod.GoneAsync();
    }

    [NodeTest]
    [Row(["VolumeSubpathEnvExpansion, subpath with absolute path"], "/tmp")]
    [Row(["VolumeSubpathEnvExpansion, subpath with backticks"], "..")]
    public async Task A_sub_path_cannot_expand_to_outside_its_volume(string part) =>
        await (await ExpandingAsync(part)).UntilAsync(Refused);

    [NodeTest("VolumeSubpathEnvExpansion, subpath ready from failed state")]
    public async Task A_failed_expansion_is_retried_after_a_change()
    {
        var pod = await ExpandingAsync(null);
        await pod.UntilAsync(Refused);
        await pod.StaysAsync(Scaled(0, 120), "status.phase: Pending");
        await pod.PatchAsync("metadata.annotations.part: relative");
        await pod.UntilAsync(Ready);
    }

    Task<Resource> ExpandingAsync(string? part) =>
        CreateAsync(Kind.Pod, "web", "metadata.annotations.part: $0, spec: $1", part, PodSpec(Serve, Expanded));
}
