using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Schema;
using Orchestrator.Model.Values;

namespace Orchestrator.Manifests.Validation;

/// <summary>What must hold inside a pod's spec.</summary>
static class PodValidation
{
    /// <param name="path">Of the pod's or its template's metadata.</param>
    public static void Annotations(Findings findings, string path, ObjectMeta metadata)
    {
        if (metadata.Annotations.Count == 0) return;
        Dependencies.Read(metadata.Annotations, problem => findings.Add($"{path}.annotations.{Dependencies.Annotation}", problem));
        PodIsolationValidation.Annotations(findings, path, metadata);
        Bandwidth.Read(metadata.Annotations, Report);
        ProcessLimits.Read(metadata.Annotations, Report);
        NodeAccess.Check(metadata.Annotations, Report);
        if (metadata.Annotations.GetValueOrDefault(LogPolicy.Annotation) is not (null or LogPolicy.None or LogPolicy.Live or LogPolicy.History))
            Report(LogPolicy.Annotation, "must be none, live or history");

        void Report(string key, string problem) => findings.Add($"{path}.annotations.{key}", problem);
    }

    public static void Spec(Findings findings, string path, PodSpec spec)
    {
        findings.Require(spec.Containers.Count > 0, $"{path}.containers", ErrorCode.Empty.With("needs at least one container"));
        findings.Supported(spec.TerminationGracePeriodSeconds is null or >= 0, $"{path}.terminationGracePeriodSeconds", "is negative, so 1 is used");
        findings.Require(spec.TerminationGracePeriodSeconds is null or <= int.MaxValue, $"{path}.terminationGracePeriodSeconds", $"must be at most {int.MaxValue}");
        if (spec.Hostname is { } hostname) Names.Label(findings, $"{path}.hostname", hostname);
        HostnameOverride(findings, $"{path}.{PodSpec.HostnameOverrideField}", spec);
        Names.Labels(findings, $"{path}.nodeSelector", spec.NodeSelector);
        SchedulingValidation.Placement(findings, path, spec);
        findings.Require(spec.ActiveDeadlineSeconds is null or > 0, $"{path}.activeDeadlineSeconds", ErrorMessage.NotPositive);
        findings.Require(spec.ActiveDeadlineSeconds is null or <= int.MaxValue, $"{path}.activeDeadlineSeconds", $"must be at most {int.MaxValue}");
        foreach (var (name, amount) in spec.Overhead) findings.Require(amount.Value >= 0, $"{path}.overhead.{name}", ErrorMessage.Negative);
        Security(findings, $"{path}.securityContext", spec);
        if (spec.HostUsers == false) PodUsersValidation.Check(findings, path, spec);
        for (var i = 0; i < spec.HostAliases.Count; i++)
            findings.Require(System.Net.IPAddress.TryParse(spec.HostAliases[i].Ip, out _), $"{path}.hostAliases[{i}].ip", $"invalid IP address \"{spec.HostAliases[i].Ip}\"");
        for (var i = 0; i < spec.Volumes.Count; i++) VolumeValidation.Volume(findings, $"{path}.volumes[{i}]", spec.Volumes[i]);
        for (var i = 0; i < spec.Volumes.Count; i++) VolumeValidation.Image(findings, $"{path}.volumes[{i}].image", spec.Volumes[i], isTemplate: path != "spec");
        findings.Unique(spec.Volumes, volume => volume.Name, i => $"{path}.volumes[{i}].name");

        var containers = ContainersOf(path, spec);
        var init = spec.InitContainers.Count;
        string PathOf(int i) => containers[i].Path;
        foreach (var (at, container) in containers) Container(findings, at, container, spec.Volumes);
        PodIsolationValidation.Check(findings, path, spec);
        PodResourceValidation.Check(findings, path, spec);
        EphemeralContainerValidation.Check(findings, path, spec);
        for (var i = 0; i < spec.ReadinessGates.Count; i++)
            Names.LabelName(
                findings,
                $"{path}.readinessGates[{i}].conditionType",
                spec.ReadinessGates[i].ConditionType
            );
        findings.Unique(containers, each => each.Container.Name, i => $"{PathOf(i)}.name");
        for (var i = 0; i < init; i++)
        {
            var one = spec.InitContainers[i];
            findings.Require(one.RestartPolicy is null or RestartPolicy.Always, $"{PathOf(i)}.restartPolicy", "must be Always, which makes an init container a sidecar, or be omitted");
            findings.Require(
                one.IsSidecar() || (one.LivenessProbe is null && one.ReadinessProbe is null && one.StartupProbe is null && one.Lifecycle is null),
                PathOf(i), "an init container can't have probes or lifecycle hooks, unless restartPolicy: Always makes it a sidecar");
        }
    }

    /// <summary>Init, regular and ephemeral containers, each with its path.</summary>
    public static List<(string Path, Container Container)> ContainersOf(string path, PodSpec spec)
    {
        List<(string, Container)> all = new(spec.InitContainers.Count + spec.Containers.Count + spec.EphemeralContainers.Count);
        Add("initContainers", spec.InitContainers);
        Add("containers", spec.Containers);
        Add("ephemeralContainers", spec.EphemeralContainers);
        return all;

        void Add(string list, IReadOnlyList<Container> containers)
        {
            for (var i = 0; i < containers.Count; i++) all.Add(($"{path}.{list}[{i}]", containers[i]));
        }
    }

    static void Container(Findings findings, string path, Container container, IReadOnlyList<Volume> volumes)
    {
        Names.Label(findings, $"{path}.name", container.Name);
        findings.Require(!string.IsNullOrWhiteSpace(container.Image), $"{path}.image", ErrorCode.Empty.With("must name an image such as busybox:1.36"));
        findings.Supported(!container.Image.Any(char.IsWhiteSpace), $"{path}.image", "has white space, so no node can pull it");
        EnvironmentValidation.Container(findings, path, container);
        for (var i = 0; i < container.Ports.Count; i++)
        {
            var port = container.Ports[i];
            Names.Port(findings, $"{path}.ports[{i}].containerPort", port.Port);
            if (port.HostPort is { } host) Names.Port(findings, $"{path}.ports[{i}].hostPort", host);
            if (port.HostIP is { Length: > 0 } own) HostAddress(findings, $"{path}.ports[{i}].hostIP", own);
            if (port.Name is { } name) Names.PortName(findings, $"{path}.ports[{i}].name", name);
        }

        findings.Unique(container.Ports, port => port.Name, i => $"{path}.ports[{i}].name");
        Resources(findings, $"{path}.resources", container.Resources);
        for (var i = 0; i < container.VolumeMounts.Count; i++)
        {
            var mount = container.VolumeMounts[i];
            if (!volumes.Any(volume => volume.Name == mount.Name)) findings.Add($"{path}.volumeMounts[{i}].name", ErrorCode.NotFound.With($"there is no volume {mount.Name} in this pod"));
            InContainer(findings, $"{path}.volumeMounts[{i}].mountPath", mount.MountPath);
            if (mount.SubPath is { } sub) findings.Require(IsRelative(sub), $"{path}.volumeMounts[{i}].subPath", "must be a path inside the volume, without ..");
            if (mount.SubPathExpr is { } named) findings.Require(IsRelative(named), $"{path}.volumeMounts[{i}].subPathExpr", "must be a path inside the volume, without ..");
            findings.Require(mount.SubPath is null || mount.SubPathExpr is null, $"{path}.volumeMounts[{i}]", "has a subPath and a subPathExpr; keep one");
        }

        ExternalVolumeValidation.Devices(findings, path, container, volumes);
        findings.Unique(container.VolumeMounts, mount => mount.MountPath, i => $"{path}.volumeMounts[{i}].mountPath");
        if (container.Lifecycle is { } hooks) PodActionValidation.Lifecycle(findings, $"{path}.lifecycle", hooks);
        if (container.TerminationMessagePath is { } message) InContainer(findings, $"{path}.terminationMessagePath", message);
        if (container.SecurityContext?.SeccompProfile is { } profile) Seccomp(findings, $"{path}.securityContext.seccompProfile", profile);
        if (container.StartupProbe is { } startup) Probe(findings, $"{path}.startupProbe", startup, mustSucceedOnce: true);
        if (container.ReadinessProbe is { } readiness) Probe(findings, $"{path}.readinessProbe", readiness, mustSucceedOnce: false);
        if (container.LivenessProbe is { } liveness) Probe(findings, $"{path}.livenessProbe", liveness, mustSucceedOnce: true);
    }

    static void HostnameOverride(Findings findings, string path, PodSpec spec)
    {
        const int MaxLength = 64;
        if (!FieldView.Of(spec, PodSpec.HostnameOverrideField).Exists) return;
        var name = spec.HostnameOverride() ?? "";
        findings.Require(spec.SetHostnameAsFqdn != true, path, ErrorCode.NotAllowed.With("may not be specified when setHostnameAsFQDN is true"));
        findings.Require(!spec.HostNetwork, path, ErrorCode.NotAllowed.With("may not be specified when hostNetwork is true"));
        findings.Require(name.Length <= MaxLength, path, ErrorCode.TooLarge.With($"must be at most {MaxLength} characters", $"{MaxLength}"));
        Names.Subdomain(findings, path, name);
    }

    static void HostAddress(Findings findings, string path, string text)
    {
        if (!System.Net.IPAddress.TryParse(text, out var address))
            findings.Supported(false, path, "is not an address, so the port is not opened");
        else if (address.Equals(System.Net.IPAddress.IPv6Loopback))
            findings.Warnings.Add((path, "no host port is opened on ::1; use 127.0.0.1"));
    }

    internal static void Resources(Findings findings, string path, ResourceRequirements resources)
    {
        foreach (var (name, amount) in resources.Requests)
        {
            findings.Require(amount.Value >= 0, $"{path}.requests.{name}", ErrorMessage.Negative);
            if (resources.Limits.TryGetValue(name, out var limit) && amount > limit)
                findings.Add($"{path}.requests.{name}", ErrorCode.RequestExceedsLimit.With($"{amount} is more than the limit {limit}", $"{limit}"));
        }

        foreach (var (name, amount) in resources.Limits) findings.Require(amount.Value >= 0, $"{path}.limits.{name}", ErrorMessage.Negative);
    }

    static void Probe(Findings findings, string path, Probe probe, bool mustSucceedOnce)
    {
        PodActionValidation.OneOf(findings, path, ("httpGet", probe.HttpGet), ("tcpSocket", probe.TcpSocket), ("exec", probe.Exec), ("grpc", probe.Grpc));
        findings.Require(probe.InitialDelaySeconds >= 0, $"{path}.initialDelaySeconds", ErrorMessage.Negative);
        findings.Require(probe.PeriodSeconds > 0, $"{path}.periodSeconds", ErrorMessage.NotPositive);
        findings.Require(probe.TimeoutSeconds > 0, $"{path}.timeoutSeconds", ErrorMessage.NotPositive);
        findings.Require(probe.FailureThreshold > 0, $"{path}.failureThreshold", ErrorMessage.NotPositive);
        findings.Require(mustSucceedOnce ? probe.SuccessThreshold == 1 : probe.SuccessThreshold > 0, $"{path}.successThreshold", mustSucceedOnce ? "must be 1" : ErrorMessage.NotPositive);
        findings.Require(probe.TerminationGracePeriodSeconds is null or > 0, $"{path}.terminationGracePeriodSeconds", ErrorMessage.NotPositive);
        PodActionValidation.Actions(findings, path, probe.HttpGet, probe.TcpSocket, probe.Exec);
        if (probe.Grpc is { } grpc) Names.Port(findings, $"{path}.grpc.port", grpc.Port);
    }

    static void Security(Findings findings, string path, PodSpec spec)
    {
        if (spec.SecurityContext is not { } context) return;
        findings.Require(context.FsGroup is null or (>= 0 and <= int.MaxValue), $"{path}.fsGroup", "must be a numeric group ID");
        Seccomp(findings, $"{path}.seccompProfile", context.SeccompProfile);
        PodIsolationValidation.Sysctls(findings, path, spec, context.Sysctls);
        findings.Unique(context.Sysctls, sysctl => sysctl.Name, i => $"{path}.sysctls[{i}].name");
    }

    static void Seccomp(Findings findings, string path, SeccompProfile? profile)
    {
        if (profile is null) return;
        if (profile.Type == SeccompProfileType.Localhost)
            findings.Require(profile.LocalhostProfile is { } file && IsRelative(file), $"{path}.localhostProfile", "must be a path below the agent's directory of profiles, without ..");
        else
            findings.Require(profile.LocalhostProfile is null, $"{path}.localhostProfile", "is only for the type Localhost");
    }

    static void InContainer(Findings findings, string path, string value)
    {
        findings.Require(value.Length > 0 && !value.Contains('\0'), path, "must be a path in the container");
        findings.Supported(value.Length == 0 || value.StartsWith('/'), path, "is taken as relative to /");
    }

    internal static bool IsAbsolute(string path) => path.StartsWith('/') && !path.Split('/').Contains("..") && !path.Contains('\0');

    internal static bool IsRelative(string path) => path.Length > 0 && !path.StartsWith('/') && !path.Split('/').Contains("..") && !path.Contains('\0');
}
