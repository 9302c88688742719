using System.Text.Json.Nodes;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Syntax;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.Workloads;
using static Orchestrator.Compose.Deploy.ReleaseDraft;

namespace Orchestrator.Compose.Deploy;

/// <summary>Sets probes and rollouts so that the cluster itself keeps the old release until the new one works.</summary>
sealed class ReleaseRollouts(ReleaseDraft draft, ProjectScope scope, DeploySettings settings)
{
    /// <summary>How long requests wait while a single writer is replaced. Few clients wait longer.</summary>
    const int WaitSeconds = 60;

    /// <summary>What the server's deadline adds to the timeout, for placing the pod and pulling its image.</summary>
    const int PullSeconds = 60;

    /// <summary>The probe also runs after a reboot, when the database may come much later. It must not end the container then.</summary>
    const int StartupAttempts = 600;

    /// <summary>A worker has no requests to be judged by, so the old one stays until the new one has run for so long.</summary>
    const int WorkerSeconds = 5;

    /// <summary>Those of Kubernetes.</summary>
    const int DefaultDeadlineSeconds = 600,
        DefaultGraceSeconds = 30;

    /// <summary>The services that get requests, directly or from one that does.</summary>
    readonly HashSet<ServiceShape> _servers = [];

    public List<string> Notes { get; } = [];

    public void OfRouted(ServiceShape service)
    {
        _servers.Add(service);
        var label = ComposeNames.LabelValue(service.Name);
        var routes = draft.Of(label, Ingress.KindName).ToList();
        if (
            draft.Of(label, Service.KindName).FirstOrDefault(each => NameOf(each) == $"{service.ObjectName}-routed")
            is not { } front
        )
            return;
        var ports = NamePorts(front, routes);
        var first = routes
            .OrderBy(each => ReleaseRoutes.HostOf(each) is null or ['*', ..])
            .ThenBy(each => $"{ReleaseRoutes.PathOf(each)["path"]}".Length)
            .First();
        foreach (var workload in draft.Workloads.Where(each => ServiceOf(each) == label))
        {
            foreach (var (name, number) in ports)
                Declare(workload, number, name);
            var port = ports[$"{ReleaseRoutes.PathOf(first)["backend"]?["service"]?["port"]?["name"]}"];
            // A health check knows the application better, but not the port that requests go to.
            if (scope.HealthTestOf(service).Count > 0)
                Probe(workload, "tcpSocket", Json.Object(("port", port)));
            else
            {
                Probe(workload, "httpGet", Request(first, port));
                At(workload, "spec", "template", "metadata", "annotations")[ContainerAnnotations.StartupAllows4xx] =
                    "true";
            }

            var startsFirst = Rollout(workload, service, routes);
            if (!startsFirst)
            {
                routes.ForEach(route => AnnotationsOf(route)[IngressSettings.WaitForPodsKey] = $"{WaitSeconds}");
                Notes.Add(
                    $"{service.Name} never runs twice, so its requests wait for up to {WaitSeconds} s during a deploy"
                );
            }
            else if (settings.MonitorSeconds > 0)
                AnnotationsOf(workload)[Canary.Annotation] = $"100%:{settings.MonitorSeconds}s";
        }
    }

    /// <summary>Its name gets an address of its own, since clients such as nginx resolve a name only once.</summary>
    public void OfBackend(ServiceShape service, int mainPort, List<int> ports)
    {
        _servers.Add(service);
        var label = ComposeNames.LabelValue(service.Name);
        if (draft.Of(label, Deployment.KindName).ToList() is not [var workload] || !CanRunTwice(workload, service))
        {
            Notes.Add($"{service.Name} never runs twice, so connections to it fail while a deploy replaces it");
            return;
        }

        Notes.Add(
            $"the name {service.Name} leads to its ready pods, on port {string.Join(", ", ports)} only; list others in expose"
        );
        ports.ForEach(port => Declare(workload, port, null));
        Probe(workload, "tcpSocket", Json.Object(("port", mainPort)));
        Rollout(workload, service, [.. draft.OfKind(Ingress.KindName)]);
        foreach (var spec in draft.Of(label, Service.KindName).Select(each => At(each, "spec")))
        {
            if (!spec.Remove("clusterIP"))
                continue;
            spec.Remove("publishNotReadyAddresses");
            spec["ports"] = Json.List(ports.Select(ReleaseHandover.BackendPort));
        }
    }

    /// <summary>Call it last.</summary>
    public void OfAll()
    {
        foreach (var service in scope.Selected.Except(_servers).Where(RunsOwnCode))
            OfWorker(service);
        foreach (var deployment in draft.OfKind(Deployment.KindName))
        {
            // Compose's conversion rolls back only when asked.
            AnnotationsOf(deployment)[RolloutAnnotations.AutoRollback] = "true";
            // An old pod that finishes its work first must not use up the time of the new one.
            var (spec, grace) = (At(deployment, "spec"), (long?)PodSpecOf(deployment)["terminationGracePeriodSeconds"]);
            if ((string?)spec["strategy"]?["type"] == "Recreate" && grace > DefaultGraceSeconds)
                spec["progressDeadlineSeconds"] = int.CreateSaturating(
                    ((int?)spec["progressDeadlineSeconds"] ?? DefaultDeadlineSeconds) + grace.Value
                );
        }
    }

    /// <summary>Whether it is built here, or has the image of a service that is, or that gets requests.</summary>
    bool RunsOwnCode(ServiceShape service) =>
        BuiltImages.WrittenName(scope, service) is var image
        && (
            service.Source.Node.Get("build") is not null
            || scope.Built.Names.ContainsKey(image)
            || _servers.Any(server => BuiltImages.WrittenName(scope, server) == image)
        );

    /// <summary>Its successor takes jobs while it finishes its last one.</summary>
    void OfWorker(ServiceShape service)
    {
        var update = service.Source.Node.Get("deploy").Get("update_config");
        if (
            update.Get("order") is not null
            || service.NetworkOwner is not null
            || scope.NetworkUsers.Contains(service.Name)
            || draft.Of(ComposeNames.LabelValue(service.Name), Deployment.KindName).ToList() is not [var workload]
            || TakesNodePorts(workload)
            || WritesVolume(workload)
        )
            return;
        var spec = At(workload, "spec");
        var batch = service.Deploy["update_config"]["parallelism"].Integer ?? 1;
        spec["strategy"] = StartFirst(batch == 0 ? "100%" : (JsonNode)batch);
        if (settings.MonitorSeconds > 0 && scope.IsDeployed(service))
            spec["minReadySeconds"] ??= Math.Min(WorkerSeconds, settings.MonitorSeconds);
    }

    static JsonObject? StartFirst(JsonNode surge) =>
        Json.Object(
            ("type", "RollingUpdate"),
            ("rollingUpdate", Json.Object(("maxSurge", surge), ("maxUnavailable", 0)))
        );

    /// <returns>Whether the new pods start beside the old ones.</returns>
    bool Rollout(JsonObject workload, ServiceShape service, List<JsonObject> routes)
    {
        if ((string?)workload["kind"] != Deployment.KindName)
            return false;
        var (spec, startsFirst) = (At(workload, "spec"), CanRunTwice(workload, service));
        if (startsFirst)
            spec["strategy"] = StartFirst("100%");
        else if (service.Replicas <= 1)
            spec["strategy"] = Json.Object(("type", "Recreate"));
        if (settings.MonitorSeconds > 0)
        {
            AnnotationsOf(workload)[RolloutAnnotations.MonitorRoutes] = string.Join(',', routes.Select(NameOf));
            // Without a canary, this is what keeps the rollout open. A first release has nothing to go back to.
            if (
                !(startsFirst && routes.Exists(each => ServiceOf(each) == ServiceOf(workload)))
                && scope.IsDeployed(service)
            )
                spec["minReadySeconds"] = Math.Max(settings.MonitorSeconds, (int?)spec["minReadySeconds"] ?? 0);
        }

        spec["progressDeadlineSeconds"] = settings.TimeoutSeconds + PullSeconds + ((int?)spec["minReadySeconds"] ?? 0);
        return startsFirst;
    }

    /// <summary>The file's own order decides. Without one, a single replica with a writable volume is its only writer.</summary>
    static bool CanRunTwice(JsonObject workload, ServiceShape service) =>
        !TakesNodePorts(workload)
        && (
            service.Source.Node.Get("deploy").Get("update_config").Get("order").Text() is { } order
                ? order == "start-first"
                : (int?)workload["spec"]?["replicas"] > 1 || !WritesVolume(workload)
        );

    static bool TakesNodePorts(JsonObject workload) =>
        PodSpecOf(workload)["hostNetwork"] is not null
        || Items(ContainerOf(workload), "ports").Any(port => port["hostPort"] is not null);

    static bool WritesVolume(JsonObject workload)
    {
        var data = Items(PodSpecOf(workload), "volumes")
            .Where(volume => (volume["persistentVolumeClaim"] ?? volume["hostPath"] ?? volume["nfs"]) is not null)
            .Select(volume => $"{volume["name"]}")
            .ToHashSet();
        return Items(ContainerOf(workload), "volumeMounts")
            .Any(mount => mount["readOnly"] is null && data.Contains($"{mount["name"]}"));
    }

    /// <summary>Routes name their ports, so that the old pods keep theirs when a release has another.</summary>
    static Dictionary<string, int> NamePorts(JsonObject front, List<JsonObject> routes)
    {
        Dictionary<string, int> named = [];
        foreach (var (index, port) in Items(front["spec"], "ports").Index())
        {
            var name = index == 0 ? "http" : $"http-{index + 1}";
            named[name] = (int?)port["port"] ?? 0;
            port.Set(("name", name), ("port", 80 + index), ("targetPort", name));
        }

        foreach (var backend in routes.Select(route => At(ReleaseRoutes.PathOf(route), "backend", "service")))
            backend["port"] = Json.Object(
                ("name", named.First(each => each.Value == (int?)backend["port"]?["number"]).Key)
            );
        return named;
    }

    static void Declare(JsonObject workload, int number, string? name)
    {
        var container = ContainerOf(workload);
        var port = Items(container, "ports")
            .FirstOrDefault(each => (int?)each["containerPort"] == number && (string?)each["protocol"] == "TCP");
        if (port is null)
            (container["ports"] ??= new JsonArray())
                .AsArray()
                .Add((JsonNode?)(port = new JsonObject().Set(("containerPort", number), ("protocol", "TCP"))));
        port.Set(("name", name));
    }

    void Probe(JsonObject workload, string handler, JsonObject? action) =>
        ContainerOf(workload)["startupProbe"] = Json.Object(
            (handler, action),
            ("periodSeconds", 1),
            ("timeoutSeconds", 10),
            ("failureThreshold", Math.Max(StartupAttempts, settings.TimeoutSeconds))
        );

    /// <summary>What the ingress would send for the route, since frameworks check the host and the scheme.</summary>
    static JsonObject? Request(JsonObject route, int port)
    {
        const string Nginx = "nginx.ingress.kubernetes.io/";
        var annotations = route["metadata"]?["annotations"];
        return Json.Object(
            ("path", annotations?[Nginx + "rewrite-target"] is null ? $"{ReleaseRoutes.PathOf(route)["path"]}" : "/"),
            ("port", port),
            ("scheme", annotations?[Nginx + "backend-protocol"] is null ? null : "HTTPS"),
            (
                "httpHeaders",
                Json.List(
                    Header("Host", ReleaseRoutes.HostOf(route)?.Replace("*", "www", StringComparison.Ordinal)),
                    Header("X-Forwarded-Proto", route["spec"]?["tls"] is null ? "http" : "https")
                )
            )
        );

        static JsonObject? Header(string name, string? value) =>
            value is null ? null : Json.Object(("name", name), ("value", value));
    }
}
