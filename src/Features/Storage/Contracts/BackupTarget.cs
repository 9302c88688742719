using System.Security.Cryptography;
using System.Text;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Storage.Operations;

namespace Orchestrator.Contracts.Backups;

/// <summary>The repositories of a whole-cluster backup. The target's password is the recovery key in base64.</summary>
public static class BackupTarget
{
    public const string Syntax = "a directory, or s3:https://HOST/BUCKET[/PREFIX]";

    public static bool IsS3(string target) => target.StartsWith("s3:", StringComparison.Ordinal);

    /// <summary>With S3 credentials from the variables that restic reads.</summary>
    /// <exception cref="IOException">One is missing, or the CA's file can't be read.</exception>
    public static BackupRepository FromEnvironment(string target, EncryptionKey key)
    {
        BackupRepository repository = new()
        {
            Root = target.TrimEnd('/'),
            Password = Convert.ToBase64String(key.Bytes),
        };
        if (!IsS3(target))
            return repository;
        repository.AccessKey = Required(BackupSecretReference.AccessKey);
        repository.SecretKey = Required(BackupSecretReference.SecretKey);
        repository.Region = Optional("AWS_DEFAULT_REGION") ?? Optional("AWS_REGION") ?? "";
        repository.CaCertificate = Optional("RESTIC_CACERT") is { } file ? File.ReadAllText(file) : "";
        return Optional("AWS_SESSION_TOKEN") is null
            ? repository
            : throw new IOException(
                "AWS_SESSION_TOKEN is set, but the cluster keeps the S3 credentials: use ones that do not expire"
            );

        static string? Optional(string name) =>
            Environment.GetEnvironmentVariable(name) is [_, ..] value ? value : null;

        static string Required(string name) =>
            Optional(name) ?? throw new IOException($"an S3 target needs the environment variable {name}");
    }

    /// <exception cref="FormatException">The password is not a key.</exception>
    public static EncryptionKey RecoveryKey(this BackupRepository target) =>
        new(Convert.FromBase64String(target.Password));

    // No namespace starts with an underscore, so a BackupLocation may have the same root.
    public static BackupRepository ForState(this BackupRepository target) => new(target) { Namespace = "_state" };

    /// <summary>Nodes get this password. It reveals neither the recovery key nor that of another namespace.</summary>
    public static BackupRepository ForVolumes(this BackupRepository target, string @namespace) =>
        new(target)
        {
            Root = $"{target.Root}/_volumes",
            Namespace = @namespace,
            Password = Convert.ToHexStringLower(
                HMACSHA256.HashData(Encoding.UTF8.GetBytes(target.Password), Encoding.UTF8.GetBytes(@namespace))
            ),
        };
}
