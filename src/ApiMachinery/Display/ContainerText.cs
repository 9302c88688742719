using Orchestrator.Model.Pods;

namespace Orchestrator.ApiMachinery.Display;

/// <summary>A container's settings as <c>kubectl describe</c> words them. Secrets are named, never read.</summary>
public static class ContainerText
{
    public static string Words(IEnumerable<string> words) =>
        string.Join(' ', words.Select(word => word.Length == 0 || word.Any(char.IsWhiteSpace) ? $"'{word}'" : word));

    public static IEnumerable<string> Environment(Container container) =>
        container.EnvFrom.Select(Source).Concat(container.Env.Select(each => $"{each.Name}: {Value(each)}"));

    public static string Mount(VolumeMount mount) =>
        $"{mount.MountPath} from {mount.Name} ({(mount.ReadOnly ? "ro" : "rw")}"
        + ((mount.SubPath ?? mount.SubPathExpr) is { Length: > 0 } path ? $", path={path})" : ")");

    public static string Volume(Volume volume) =>
        $"{volume.Name}: "
        + volume switch
        {
            { PersistentVolumeClaim: { } claim } => $"PersistentVolumeClaim {claim.ClaimName}",
            { ConfigMap: { } map } => $"ConfigMap {map.Name}",
            { Secret: { } secret } => $"Secret {secret.SecretName}",
            { HostPath: { } host } => $"hostPath {host.Path}",
            { Projected: not null } => "projected",
            { DownwardApi: not null } => "downwardAPI",
            { EmptyDir: null, OtherFields: { } other } => other.Keys.FirstOrDefault(key => key[0] != '$') ?? "emptyDir",
            _ => "emptyDir",
        };

    public static string Probe(Probe probe) =>
        $"{Action(probe)} delay={probe.InitialDelaySeconds}s timeout={probe.TimeoutSeconds}s "
        + $"period={probe.PeriodSeconds}s #success={probe.SuccessThreshold} #failure={probe.FailureThreshold}";

    public static string Action(Probe probe) =>
        probe switch
        {
            { HttpGet: { } get } =>
                $"http-get {(get.Scheme == UriScheme.HTTPS ? "https" : "http")}://{get.Host}:{get.Port}{get.Path}",
            { TcpSocket: { } tcp } => $"tcp-socket {tcp.Host}:{tcp.Port}",
            { Grpc: { } grpc } => $"grpc :{grpc.Port} {grpc.Service}".TrimEnd(),
            _ => $"exec [{Words(probe.Exec?.Command ?? [])}]",
        };

    static string Source(EnvFromSource source) =>
        (
            source.SecretRef is { } secret
                ? $"all keys of Secret {secret.Name}"
                : $"all keys of ConfigMap {source.ConfigMapRef?.Name}"
        ) + (source.Prefix is { Length: > 0 } prefix ? $", with the prefix {prefix}" : "");

    static string Value(EnvVar variable) =>
        variable.ValueFrom switch
        {
            { SecretKeyRef: { } key } => $"<key {key.Key} of Secret {key.Name}>",
            { ConfigMapKeyRef: { } key } => $"<key {key.Key} of ConfigMap {key.Name}>",
            { FieldRef: { } reference } => $"<field {reference.FieldPath}>",
            { ResourceFieldRef: { } reference } => $"<resource {reference.Resource}>",
            _ => variable.Value,
        };
}
