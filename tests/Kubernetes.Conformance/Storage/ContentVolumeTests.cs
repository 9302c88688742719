namespace Orchestrator.Kubernetes.Conformance.Storage;

/// <summary>Volumes of ConfigMaps and Secrets, plain or projected. One pod mounts every variant.</summary>
public sealed class ContentVolumeTests : ConformanceTest
{
    const int Mode0400 = 256,
        Mode0440 = 288;

    [NodeTest]
    [Row(
        [
            "ConfigMap Volume, without mapping",
            "ConfigMap Volume, without mapping, volume mode set",
            "ConfigMap Volume, with mapping",
            "ConfigMap Volume, with mapping, volume mode set",
            "ConfigMap Volume, multiple volume maps",
        ],
        "configMap",
        false
    )]
    [Row(
        [
            "Projected Volume, ConfigMap, volume mode default",
            "Projected Volume, ConfigMap, volume mode 0400",
            "Projected Volume, ConfigMap, mapped",
            "Projected Volume, ConfigMap, mapped, volume mode 0400",
            "Projected Volume, ConfigMap, multiple volume paths",
        ],
        "configMap",
        true
    )]
    [Row(
        [
            "Secrets Volume, volume mode default, secret with same name in different namespace",
            "Secrets Volume, default",
            "Secrets Volume, volume mode 0400",
            "Secrets Volume, mapping",
            "Secrets Volume, mapping, volume mode 0400",
            "Secrets Volume, mapping multiple volume paths",
        ],
        "secret",
        false
    )]
    [Row(
        [
            "Projected Volume, Secrets, volume mode default",
            "Projected Volume, Secrets, volume mode 0400",
            "Projected Volume, Secrets, mapped",
            "Projected Volume, Secrets, mapped, volume mode 0400",
            "Projected Volume, Secrets, mapped, multiple paths",
        ],
        "secret",
        true
    )]
    public async Task Files_have_their_content_path_and_mode(string source, bool projected)
    {
        var other = await NewNamespaceAsync($"{Namespace}-other");
        await CreateAsync(KindOf(source), "values", "metadata.namespace: $0, data.foreign: b25l", other.Name);
        await ValuesAsync(source, "values", "value");
        var lines = await OutputAsync(
            Show("plain/* again/key strict/key strict-again/key mapped/*/* item/*/*"),
            "volumes: $0, containers.0.volumeMounts: $1",
            Mounted(
                Volume("plain", source, projected),
                Volume("again", source, projected),
                Volume("strict", source, projected, mode: Mode0400),
                Volume("strict-again", source, projected, mode: Mode0400),
                Volume("mapped", source, projected, "items: [{key: key, path: to/file}]"),
                Volume("item", source, projected, $"items: [{{key: key, path: to/file, mode: {Mode0400}}}]")
            )
        );
        Assert.Equal(
            [
                "plain/key 644 value",
                "again/key 644 value",
                "strict/key 400 value",
                "strict-again/key 400 value",
                "mapped/to/file 644 value",
                "item/to/file 400 value",
            ],
            lines
        );
    }

    [NodeTest]
    [Row(["ConfigMap Volume, without mapping, non-root user", "ConfigMap Volume, with mapping, non-root user"], false)]
    [Row(["Projected Volume, ConfigMap, non-root user", "Projected Volume, ConfigMap, mapped, non-root user"], true)]
    public async Task A_user_other_than_root_reads_a_config_map(bool projected)
    {
        await ValuesAsync("configMap", "values", "value");
        var lines = await OutputAsync(
            $"id -u; {Show("plain/key mapped/to/file")}",
            "securityContext.runAsUser: 1000, volumes: $0, containers.0.volumeMounts: $1",
            Mounted(
                Volume("plain", "configMap", projected),
                Volume("mapped", "configMap", projected, "items: [{key: key, path: to/file}]")
            )
        );
        Assert.Equal(["1000", "plain/key 644 value", "mapped/to/file 644 value"], lines);
    }

    [NodeTest]
    [Row(["Secrets Volume, volume mode 0440, fsGroup 1001 and uid 1000"], false)]
    [Row(["Project Volume, Secrets, non-root, custom fsGroup"], true)]
    public async Task A_member_of_the_fs_group_reads_a_secret(bool projected)
    {
        await ValuesAsync("secret", "values", "value");
        var lines = await OutputAsync(
            $"{Show("group/key")}; stat -Lc %g group/key",
            "securityContext: {runAsUser: 1000, fsGroup: 1001}, volumes: $0, containers.0.volumeMounts: $1",
            Mounted(Volume("group", "secret", projected, mode: Mode0440))
        );
        Assert.Equal(["group/key 440 value", "1001"], lines);
    }

    [NodeTest]
    [Row(["ConfigMap Volume, create, update and delete", "ConfigMap Volume, update"], "configMap", false)]
    [Row(
        ["Projected Volume, ConfigMap, create, update and delete", "Projected Volume, ConfigMap, update"],
        "configMap",
        true
    )]
    [Row(["Secrets Volume, create, update and delete"], "secret", false)]
    [Row(["Projected Volume, Secrets, create, update delete"], "secret", true)]
    public async Task Files_follow_creation_update_and_deletion(string source, bool projected)
    {
        const string Script = "cd /mnt; grep . */key";
        var (updated, deleted, required) = (
            await ValuesAsync(source, "updated", "one"),
            await ValuesAsync(source, "deleted", "one"),
            await ValuesAsync(source, "values", "one")
        );
        var pod = await StartPodAsync(
            "web",
            Serve,
            "volumes: $0, containers.0.volumeMounts: $1",
            Mounted([
                Volume("values", source, projected),
                .. new[] { "created", "updated", "deleted" }.Select(name =>
                    Volume(name, source, projected, "optional: true", of: name)
                ),
            ])
        );
        await UntilOutputAsync(pod, Script, "deleted/key:one", "updated/key:one", "values/key:one");
        await ValuesAsync(source, "created", "new");
        await updated.UpdateAsync("data.key: $0", Encoded(source, "two"));
        await required.PutAsync(
            required.Created.With("metadata.resourceVersion: null, data.key: $0", Encoded(source, "two"))
        );
        await deleted.DeleteAsync();
        await UntilOutputAsync(pod, Script, "created/key:new", "updated/key:two", "values/key:two");
        await updated.UpdateAsync("data: {key: null, other: $0}", Encoded(source, "two"));
        await UntilOutputAsync(pod, $"{Script} */other", "created/key:new", "values/key:two", "updated/other:two");
    }

    [NodeTest(
        "ConfigMap Volume, text data, binary data",
        "EmptyDir Wrapper Volume, Secret and ConfigMap volumes, no conflict"
    )]
    public async Task Binary_data_and_a_secret_are_mounted_side_by_side()
    {
        await CreateAsync(Kind.ConfigMap, "values", "data.key: text, binaryData.bytes: 3sr/AP4=");
        await ValuesAsync("secret", "values", "secret");
        var lines = await OutputAsync(
            $"{Show("config/key secret/key")}; base64 config/bytes",
            "volumes: $0, containers.0.volumeMounts: $1",
            Mounted(Volume("config", "configMap", false), Volume("secret", "secret", false))
        );
        Assert.Equal(["config/key 644 text", "secret/key 644 secret", "3sr/AP4="], lines);
    }

    [NodeTest("EmptyDir Wrapper Volume, ConfigMap volumes, no race")]
    [Trait("Duration", "long")]
    public async Task Five_pods_mount_fifty_config_maps()
    {
        var names = Enumerable.Range(0, 50).Select(i => $"values-{i}").ToList();
        foreach (var name in names)
            await ValuesAsync("configMap", name, "value");
        var mounted = Mounted([
            .. names.Select(name => Volume(name, "configMap", false, "items: [{key: key, path: key}]", of: name)),
        ]);
        for (var round = 0; round < Scaled(1, 3); round++)
        {
            var controller = await CreateWorkloadAsync(
                Kind.ReplicationController,
                5,
                "template.spec: {volumes: $0, containers.0.volumeMounts: $1, nodeSelector: $2, dnsPolicy: Default}",
                [.. mounted, On((await NodesAsync())[0])]
            );
            foreach (var pod in await ReadyPodsAsync(5))
                Assert.Equal(["50"], await ExecAsync(Ref(Kind.Pod, pod), "grep value /mnt/*/key | wc -l"));
            await controller.DeleteAsync();
            await UntilCountAsync(Kind.Pod, 0);
        }
    }

    [NodeTest(
        "SubPath: Reading content from a configmap volume. | configmap pod [",
        "SubPath: Reading content from a configmap volume. | existing file",
        "SubPath: Reading content from a downwardAPI volume.",
        "SubPath: Reading content from a projected volume.",
        "SubPath: Reading content from a secret volume."
    )]
    public async Task A_sub_path_mounts_one_file_of_any_source()
    {
        await ValuesAsync("configMap", "values", "config");
        await ValuesAsync("secret", "values", "secret");
        JsonObject[] volumes =
        [
            Volume("config", "configMap", false),
            Volume("secret", "secret", false),
            Volume("projected", "configMap", true, "items: [{key: key, path: in/key}]"),
            Yaml("name: downward, downwardAPI.items: [{path: in/key, fieldRef.fieldPath: metadata.name}]"),
        ];
        var mounts = volumes
            .Zip(["key", "key", "in/key", "in/key"], (each, path) =>
                Yaml("name: $0, mountPath: $1, subPath: $2", each["name"], $"/mnt/{each["name"]}", path)
            )
            .Append(Yaml("name: config, mountPath: /etc/resolv.conf, subPath: key"))
            .Append(Yaml("name: config, mountPath: /bin/setuid-netcheck, subPath: key"));
        var lines = await OutputAsync(
            "cd /mnt; for file in config secret projected downward /etc/resolv.conf /bin/setuid-netcheck; do cat $file; echo; done",
            "volumes: $0, containers.0.volumeMounts: $1",
            volumes,
            mounts
        );
        Assert.Equal(["config", "secret", "config", "once", "config", "config"], lines);
    }

    [ApiTest]
    [Row(["ConfigMap Volume, immutability"], "configMap")]
    [Row(["Secrets Volume, immutability"], "secret")]
    public async Task An_immutable_object_keeps_its_data(string source)
    {
        var values = await ValuesAsync(source, "values", "one");
        await values.UpdateAsync("data.key: $0", Encoded(source, "two"));
        await values.UpdateAsync("immutable: true");
        (await values.TryUpdateAsync("data.key: $0", Encoded(source, "three"))).Rejected(422);
        (await values.TryUpdateAsync("immutable: false")).Rejected(422);
        await values.UpdateAsync("metadata.labels.changed: 'yes'");
        await values.DeleteAsync();
    }

    static Kind KindOf(string source) => source == "secret" ? Kind.Secret : Kind.ConfigMap;

    static string Encoded(string source, string value) => source == "secret" ? Base64(value) : value;

    static JsonObject Volume(
        string name,
        string source,
        bool projected,
        string members = "",
        int? mode = null,
        string of = "values"
    )
    {
        var reference = Yaml(members).With("$0: $1", source == "secret" && !projected ? "secretName" : "name", of);
        return projected
            ? Yaml("name: $0", name).With("projected: {defaultMode: $0, sources: [{$1: $2}]}", mode, source, reference)
            : Yaml("name: $0, $1: $2", name, source, reference.With("defaultMode: $0", mode));
    }

    Task<Resource> ValuesAsync(string source, string name, string value) =>
        CreateAsync(KindOf(source), name, "data.key: $0", Encoded(source, value));
}
