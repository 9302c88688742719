using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>What becomes of the directories of claims.</summary>
[Collection(OnTheSharedCluster.Name)]
public sealed class VolumeTests(SharedCluster shared)
{
    TestCluster Cluster => shared.Cluster;

    [Fact]
    public async Task A_claims_directory_goes_with_it_when_its_class_says_so_and_stays_otherwise()
    {
        await Cluster.ApplyAsync($$"""
            apiVersion: storage.k8s.io/v1
            kind: StorageClass
            metadata: {name: passing}
            provisioner: orchestrator/local
            ---
            {{Claim("passing", "passing")}}
            ---
            {{Claim("staying", "local-path")}}
            ---
            {{Writer("passing")}}
            ---
            {{Writer("staying")}}
            """);
        var passing = await DirectoryAsync("passing");
        var staying = await DirectoryAsync("staying");
        await Cluster.HoldsAsync(async () => File.Exists(Path.Combine(passing, "file")) && await File.ReadAllTextAsync(Path.Combine(passing, "file")) == "kept\n", "what the pod writes is in the directory");

        await Cluster.OrchAsync("delete", "--wait=false", "pvc/passing", "pvc/staying");
        Assert.Equal(2, (await Cluster.OrchAsync("get", "pvc", "--no-headers")).Lines.Count(line => line.Contains(" Terminating ", StringComparison.Ordinal))); // pods have them still
        Assert.True(Directory.Exists(passing));

        await Cluster.OrchAsync("delete", "pod/passing", "pod/staying");
        await Cluster.HoldsAsync(async () => !(await Cluster.OrchAsync("get", "pvc", "--no-headers")).Lines.Any(line => line.Contains("ing ", StringComparison.Ordinal)), "the claims go when their pods have gone");
        await Cluster.HoldsAsync(() => Task.FromResult(!Directory.Exists(passing)), "the directory goes when its pod has gone");
        var volume = Path.GetFileName(passing);
        await Cluster.HoldsAsync(async () => (await Cluster.TryOrchAsync("get", $"pv/{volume}")).ExitCode != 0, "its volume goes, too");
        Assert.True(Directory.Exists(staying), "that of another class stays");
        Assert.Contains(" Retain ", (await Cluster.OrchAsync("get", $"pv/{Path.GetFileName(staying)}")).Lines[1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_retained_volume_goes_to_the_claim_that_names_it_once_its_own_is_gone()
    {
        await Cluster.ApplyAsync($"{Claim("former", "local-path")}\n---\n{Writer("former")}");
        var directory = await DirectoryAsync("former");
        await File.WriteAllTextAsync(Path.Combine(directory, "will"), "inherited\n");
        var node = (await PodView.FindAsync(Cluster, "former"))?.Node;

        // Saying that it is bound does not make it so.
        var heir = Claim("heir", "local-path", Path.GetFileName(directory)).Replace("name: heir", $"name: heir, annotations: {{volume.kubernetes.io/selected-node: {node}}}", StringComparison.Ordinal);
        await Cluster.ApplyAsync($"{heir}\n---\n{Writer("heir")}");
        Assert.Contains("is bound to default/former", (await Cluster.OrchAsync("why", "pod/heir")).Output, StringComparison.Ordinal);

        await Cluster.OrchAsync("delete", "pod/former", "pvc/former");
        Assert.Equal(directory, await DirectoryAsync("heir"));
        Assert.Equal(["inherited"], (await Cluster.OrchAsync("exec", "heir", "--", "cat", "/data/will")).Lines);
        Assert.Contains("spec.volumeName: can't be changed", (await Cluster.TryApplyAsync(Claim("heir", "local-path", "another"))).Error, StringComparison.Ordinal);
        await Cluster.OrchAsync("delete", "pod/heir", "pvc/heir");
    }

    [Fact]
    public async Task A_pod_goes_to_the_node_of_a_local_volume_and_waits_there_for_its_directory()
    {
        var (host, disk) = (Cluster.Hosts[^1], Path.Combine(Cluster.Lan.Directory, "disk"));
        await Cluster.ApplyAsync($$"""
            apiVersion: v1
            kind: PersistentVolume
            metadata: {name: disk}
            spec:
              capacity: {storage: 1Gi}
              accessModes: [ReadWriteOnce]
              storageClassName: disks
              local: {path: {{disk}} }
              nodeAffinity:
                required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [{{host.Name}}]}]}]}
            ---
            {{Claim("local", "disks")}}
            ---
            {{Writer("local")}}
            """);
        await Cluster.HoldsAsync(async () => (await Cluster.OrchAsync("describe", "pod/local")).Output.Contains($"{disk}: not a directory", StringComparison.Ordinal), "the word of what it waits for");
        Assert.Equal(host.Name, (await PodView.FindAsync(Cluster, "local"))?.Node);

        Directory.CreateDirectory(disk);
        await Cluster.HoldsAsync(() => Task.FromResult(File.Exists(Path.Combine(disk, "file"))), "what the pod writes");
        await Cluster.OrchAsync("delete", "--wait=false", "pv/disk");
        Assert.Contains(" Terminating ", (await Cluster.OrchAsync("get", "pv/disk")).Lines[1], StringComparison.Ordinal); // its claim has it still

        await Cluster.OrchAsync("delete", "pv/disk", "pvc/local", "pod/local");
        Assert.True(File.Exists(Path.Combine(disk, "file")));
    }

    [Fact]
    public async Task The_files_of_a_StatefulSet_go_with_a_pod_that_is_one_too_many_and_with_the_set_when_all_policies_say_so()
    {
        await Cluster.ApplyAsync("""
            apiVersion: storage.k8s.io/v1
            kind: StorageClass
            metadata: {name: scratch}
            provisioner: orchestrator/local
            ---
            apiVersion: apps/v1
            kind: StatefulSet
            metadata: {name: cache}
            spec:
              serviceName: cache
              replicas: 2
              persistentVolumeClaimRetentionPolicy: {whenScaled: Delete, whenDeleted: Delete}
              selector: {matchLabels: {app: cache}}
              template:
                metadata: {labels: {app: cache}}
                spec:
                  terminationGracePeriodSeconds: 0
                  containers:
                    - {name: main, image: "hello:1", command: [sleep, "1000"], resources: {requests: {cpu: 10m, memory: 8Mi}}, volumeMounts: [{name: data, mountPath: /data}]}
              volumeClaimTemplates:
                - metadata: {name: data}
                  spec: {accessModes: [ReadWriteOnce], storageClassName: scratch, resources: {requests: {storage: 1Mi}}}
            """);
        var (first, second) = (await DirectoryAsync("data-cache-0", "cache-0"), await DirectoryAsync("data-cache-1", "cache-1"));

        await Cluster.OrchAsync("scale", "statefulset/cache", "--replicas", "1");
        await Cluster.HoldsAsync(() => Task.FromResult(!Directory.Exists(second)), "the second pod's directory goes");
        Assert.True(Directory.Exists(first));

        await Cluster.OrchAsync("delete", "statefulset/cache");
        await Cluster.HoldsAsync(() => Task.FromResult(!Directory.Exists(first)), "the first pod's directory goes");
    }

    async Task<string> DirectoryAsync(string claim, string? pod = null)
    {
        await Cluster.HoldsAsync(async () => await PodView.FindAsync(Cluster, pod ?? claim) is { Ready: true }, $"{pod ?? claim} runs");
        var volume = (string)(await Cluster.ListAsync("pvc")).Single(each => (string)each["metadata"]!["name"]! == claim)["spec"]!["volumeName"]!; // bound before its pod ran
        return Cluster.Hosts.Select(host => Path.Combine(host.DataDirectory, "agent", "claims", volume)).Single(Directory.Exists);
    }

    static string Claim(string name, string storageClass, string volume = "") => $$$"""
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: {{{name}}}}
        spec: {volumeName: "{{{volume}}}", accessModes: [ReadWriteOnce], storageClassName: {{{storageClass}}}, resources: {requests: {storage: 1Mi} } }
        """;

    static string Writer(string claim) => $$$"""
        apiVersion: v1
        kind: Pod
        metadata: {name: {{{claim}}}}
        spec:
          terminationGracePeriodSeconds: 0
          containers:
            - name: main
              image: hello:1
              command: [/bin/sh, -c, "echo kept > /data/file; exec sleep 1000"]
              resources: {requests: {cpu: 10m, memory: 8Mi}}
              volumeMounts: [{name: data, mountPath: /data}]
          volumes: [{name: data, persistentVolumeClaim: {claimName: {{{claim}}} }}]
        """;
}
