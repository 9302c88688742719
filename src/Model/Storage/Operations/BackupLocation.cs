using Orchestrator.Model.Meta;
using Orchestrator.Model.Schema;

namespace Orchestrator.Model.Storage.Operations;

/// <summary>Where backups go. Each namespace has a restic repository of its own below it.</summary>
public sealed record BackupLocation()
    : Resource<BackupLocationSpec, BackupLocationStatus>(VolumeOperations.ApiVersion, KindName)
{
    public const string KindName = "BackupLocation";
    public const string DefaultName = "default";
    public const string AllNamespaces = "*";

    public bool Allows(string @namespace) =>
        Spec.Namespaces.Contains(AllNamespaces) || Spec.Namespaces.Contains(@namespace);

    /// <summary>The parent of the namespaces' repositories, as restic names it.</summary>
    public string Root() =>
        (
            Spec.S3 is { } s3
                ? $"s3:{s3.Endpoint.TrimEnd('/')}/{s3.Bucket}/{s3.Prefix?.Trim('/')}"
                : Spec.Directory ?? ""
        ).TrimEnd('/');
}

public sealed record BackupLocationSpec : Extensible
{
    /// <summary>An existing directory on the nodes, such as a network mount. Either this or S3.</summary>
    public string? Directory { get; init; }

    public S3Location? S3 { get; init; }

    public BackupSecretReference? SecretRef { get; init; }

    /// <summary>The namespaces that may use it.</summary>
    public IReadOnlyList<string> Namespaces
    {
        get;
        init => field = value ?? [];
    } = [];
}

public sealed record S3Location : Extensible
{
    public required string Endpoint { get; init; }

    public required string Bucket { get; init; }

    public string? Prefix { get; init; }

    public string? Region { get; init; }
}

public sealed record BackupSecretReference : Extensible
{
    /// <summary>The Secret's keys, named as restic's environment variables.</summary>
    public const string Password = "RESTIC_PASSWORD",
        AccessKey = "AWS_ACCESS_KEY_ID",
        SecretKey = "AWS_SECRET_ACCESS_KEY",
        CaCertificate = "ca.crt";

    public required string Namespace { get; init; }

    public required string Name { get; init; }
}

public sealed record BackupLocationStatus : Extensible;
