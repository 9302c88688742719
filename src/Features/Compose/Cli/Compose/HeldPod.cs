using System.Text.Json.Nodes;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose.Conversion;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;

namespace Orchestrator.Cli.Commands.Applications.Compose;

/// <summary>
/// A short-lived pod whose container never starts. It gets an image or volumes onto a node, with no more rights than
/// admission gives the user's other pods.
/// </summary>
sealed class HeldPod(ProjectObjects objects, string image)
{
    public const string Label = "compose.orchestrator/held-for";

    /// <summary>For one whose command was killed.</summary>
    const int DeadlineSeconds = 7 * 24 * 3600;

    /// <summary>Without any change of its status.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    readonly JsonArray _volumes = [],
        _mounts = [];

    /// <summary>Null if the image is not needed.</summary>
    public string? PullPolicy { get; init; }

    public JsonObject Spec { get; } = [];

    public JsonObject Annotations { get; } = [];

    /// <summary>With the image, credentials and nodes of a service's pods.</summary>
    public static HeldPod Like(ProjectObjects objects, JsonNode? podSpec)
    {
        var container = podSpec?["containers"]?[0];
        HeldPod held = new(objects, $"{container?["image"]}")
        {
            PullPolicy = (string?)container?["imagePullPolicy"] ?? "IfNotPresent",
        };
        held.PlaceLike(podSpec);
        foreach (var field in (string[])["imagePullSecrets", "tolerations"])
        {
            if (podSpec?[field] is { } value)
                held.Spec[field] = value.DeepClone();
        }

        return held;
    }

    public static bool IsMissingDirectory(string message) =>
        message.EndsWith("not a directory on this node", StringComparison.Ordinal);

    public void Mount(string path, string kind, JsonObject source)
    {
        var name = $"v{_volumes.Count}";
        _volumes.Add((JsonNode)new JsonObject { ["name"] = name, [kind] = source });
        _mounts.Add((JsonNode)new JsonObject { ["name"] = name, ["mountPath"] = path });
    }

    /// <summary>Each at its name, where <see cref="ClaimFiles"/> expects it.</summary>
    public void MountClaims(IEnumerable<string> claims)
    {
        foreach (var claim in claims)
            Mount($"/{claim}", "persistentVolumeClaim", new() { ["claimName"] = claim });
    }

    /// <summary>Restricts it to the nodes of a service, unless it is restricted already.</summary>
    public void PlaceLike(JsonNode? podSpec)
    {
        if (podSpec?["nodeSelector"] is { } selector)
            Spec.TryAdd("nodeSelector", selector.DeepClone());
        if (podSpec?["affinity"]?["nodeAffinity"] is { } affinity)
            Spec.TryAdd("affinity", new JsonObject { ["nodeAffinity"] = affinity.DeepClone() });
    }

    /// <exception cref="CliException">It did not get its node, image or volumes.</exception>
    public async Task UseAsync(Func<ContainerClient, Task> use, CancellationToken token)
    {
        ResourceKey key = new(Pod.KindName, objects.Namespace, $"compose-{Guid.NewGuid().ToString("N")[..10]}");
        await objects.ApplyAsync([Manifest(key)], token);
        try
        {
            await use(new(objects.Cluster, await WaitAsync(key, token)));
        }
        finally
        {
            await objects.BeginDeleteAsync(key, "", CancellationToken.None);
        }
    }

    async Task<Pod> WaitAsync(ResourceKey key, CancellationToken token)
    {
        var (said, since) = ((string?)null, TimeProvider.System.GetTimestamp());
        while (true)
        {
            var pod =
                await objects.FindAsync(key, token) as Pod ?? throw new CliException($"pod/{key.Name} was deleted");
            var container = pod.Status.ContainerStatuses is [var first, ..] ? first : null;
            if (
                pod.Status.Conditions.IsTrue(PodConditions.PodReadyToStartContainers)
                && (PullPolicy is null || container?.ImageId is not null)
            )
                return pod;
            var waiting = container?.State.Waiting;
            var why = pod.Status.Message
                ?? waiting?.Message
                ?? (pod.Spec.NodeName is null ? pod.Status.Conditions.Find(PodConditions.PodScheduled)?.Message : null);
            if (
                pod.IsTerminal()
                || waiting?.Reason?.Contains("Image", StringComparison.Ordinal) == true
                || IsMissingDirectory(why ?? "")
                || TimeProvider.System.GetElapsedTime(since) > Timeout
            )
                throw new CliException(why ?? $"node {pod.Spec.NodeName} does not respond");
            if (why is not null && why != said && TimeProvider.System.GetElapsedTime(since).TotalSeconds > 2)
            {
                await Console.Error.WriteLineAsync($"waiting: {why}");
                (said, since) = (why, TimeProvider.System.GetTimestamp());
            }

            await Task.Delay(ProjectObjects.PollInterval, token);
        }
    }

    JsonObject Manifest(ResourceKey key)
    {
        // A quota may demand requests and limits.
        JsonObject container = new()
        {
            ["name"] = "held",
            ["image"] = image,
            ["imagePullPolicy"] = PullPolicy ?? "Never",
            ["volumeMounts"] = _mounts,
        };
        container["command"] = new JsonArray("/never-started");
        container["resources"] = JsonNode.Parse(
            """{"requests": {"cpu": "0", "memory": "0"}, "limits": {"cpu": "10m", "memory": "16Mi"}}"""
        );
        Annotations[ContainerControl.HoldBefore] = PullPolicy is null ? ContainerControl.Pull : ContainerControl.Create;
        (Spec["containers"], Spec["volumes"]) = (new JsonArray(container), _volumes);
        (Spec["restartPolicy"], Spec["activeDeadlineSeconds"], Spec["automountServiceAccountToken"]) = (
            "Never",
            DeadlineSeconds,
            false
        );
        return new()
        {
            ["apiVersion"] = "v1",
            ["kind"] = key.Kind,
            ["metadata"] = new JsonObject
            {
                ["name"] = key.Name,
                ["namespace"] = key.Namespace,
                ["labels"] = new JsonObject { [Label] = ComposeNames.LabelValue(objects.Project) },
                ["annotations"] = Annotations,
            },
            ["spec"] = Spec,
        };
    }
}
