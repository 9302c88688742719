using System.Text;
using System.Text.Json;

namespace Orchestrator.Oci.Client;

/// <summary>Names and passwords for registries as `docker login` and `podman login` keep them. Source: docker/cli, config.json, "auths".</summary>
public static class RegistryAuth
{
    /// <summary>What Docker calls its own registry there.</summary>
    const string DockerHub = "index.docker.io";

    public static IReadOnlyDictionary<string, RegistryCredential> None { get; } = new Dictionary<string, RegistryCredential>();

    /// <returns>By registry, as it stands in names of images.</returns>
    /// <exception cref="FormatException">The text is none of that kind. It is not repeated: there are passwords in it.</exception>
    public static IReadOnlyDictionary<string, RegistryCredential> Read(string text)
    {
        try
        {
            using var json = JsonDocument.Parse(text);
            if (!json.RootElement.TryGetProperty("auths", out var auths)) throw new FormatException("it has no \"auths\"; a file that names a helper for credentials (\"credsStore\") has none itself");
            // Of several for parts of one registry the first counts; and Docker keeps two of its own there, which are no passwords.
            return auths.EnumerateObject().Where(each => !each.Name.EndsWith("-token", StringComparison.Ordinal)).DistinctBy(each => Registry(each.Name))
                .ToDictionary(each => Registry(each.Name), each => Credential(each.Name, each.Value), StringComparer.Ordinal);
        }
        catch (Exception broken) when (broken is JsonException or InvalidOperationException or ArgumentException)
        {
            throw new FormatException("it is not JSON of the form {\"auths\": {\"registry.example\": {\"auth\": ...}}}");
        }
    }

    // Older ones are written as https://HOST/v1/.
    static string Registry(string name)
    {
        var host = name[(name.IndexOf("://", StringComparison.Ordinal) is var scheme and >= 0 ? scheme + 3 : 0)..].Split('/')[0];
        return host is DockerHub or "registry-1.docker.io" ? "docker.io" : host;
    }

    static RegistryCredential Credential(string name, JsonElement said)
    {
        if (said.TryGetProperty("auth", out var packed) && packed.GetString() is { Length: > 0 } auth)
        {
            var bytes = new byte[auth.Length];
            if (Convert.TryFromBase64String(auth, bytes, out var length) && Encoding.UTF8.GetString(bytes, 0, length).Split(':', 2) is [var user, var password]) return new RegistryCredential(user, password);
        }

        return said.TryGetProperty("username", out var plain) && said.TryGetProperty("password", out var secret)
            ? new RegistryCredential(plain.GetString() ?? "", secret.GetString() ?? "")
            : throw new FormatException($"it has no name and password for {name}");
    }
}
