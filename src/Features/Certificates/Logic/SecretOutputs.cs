using System.Text;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Certificates;

/// <summary>What a Certificate wants in its Secret besides the key pair. A change needs no new certificate.</summary>
public sealed class SecretOutputs
{
    public const string DerKey = "key.der",
        CombinedPem = "tls-combined.pem";

    internal SecretOutputs(SpecReader spec)
    {
        var template = spec.Object("secretTemplate");
        (Labels, Annotations) = (template.Map("labels"), template.Map("annotations"));
        foreach (var name in Annotations.Keys.Except([CaInjection.AllowDirect]))
            template.Require(
                name.Split('/')[0] is not (CertManagerApi.Group or "certificates.orchestrator"),
                $"annotations.{name}",
                "is reserved for the controller"
            );
        Formats =
        [
            .. spec.Objects("additionalOutputFormats")
                .Select(each => each.OneOf("type", "DER", "CombinedPEM") == "DER" ? DerKey : CombinedPem)
                .Distinct(),
        ];
        var stores = spec.Object("keystores");
        var (jks, pkcs12) = (stores.Object("jks"), stores.Object("pkcs12"));
        Keystores =
        [
            .. Read(jks, "jks", jks.Text("alias") is { Length: > 0 } alias ? alias : "certificate", isModern: false),
            .. Read(
                pkcs12,
                "p12",
                "",
                pkcs12.OneOf("profile", "LegacyRC2", "LegacyDES", "Modern2023", "Modern2026").StartsWith('M')
            ),
        ];
    }

    public IReadOnlyDictionary<string, string> Labels { get; }

    public IReadOnlyDictionary<string, string> Annotations { get; }

    /// <summary>By their keys in the Secret.</summary>
    public IReadOnlyList<string> Formats { get; }

    public IReadOnlyList<KeystoreSpec> Keystores { get; }

    static KeystoreSpec[] Read(SpecReader store, string extension, string alias, bool isModern)
    {
        var (source, password, isWanted) = (
            store.Object("passwordSecretRef"),
            store.Text("password"),
            store.Flag("create")
        );
        var (name, key) = (source.Text("name"), source.Text("key"));
        store.Require(
            !isWanted || (name.Length == 0) != (password.Length == 0),
            "passwordSecretRef",
            "set either this or password"
        );
        return isWanted ? [new(extension, alias, isModern, password, name, key)] : [];
    }
}

/// <param name="Extension">Of its files: jks or p12.</param>
/// <param name="IsModern">AES instead of 3DES.</param>
public sealed record KeystoreSpec(
    string Extension,
    string Alias,
    bool IsModern,
    string Password,
    string SecretName,
    string SecretKey
)
{
    const int MaxEncodedPasswordLength = 2048;

    /// <summary>Null if its Secret has none.</summary>
    public string? PasswordIn(ClusterState state, string @namespace) =>
        SecretName.Length == 0 ? Password
        : state.Find<Secret>(Secret.KindName, @namespace, SecretName)?.Data.GetValueOrDefault(SecretKey)
            is { Length: > 0 and <= MaxEncodedPasswordLength } encoded
            ? Encoding.UTF8.GetString(Convert.FromBase64String(encoded))
        : null;
}
