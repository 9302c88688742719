using System.IO.Enumeration;
using System.Text;
using System.Text.Json;

namespace Orchestrator.Oci.Client;

/// <summary>
/// Registry logins as <c>docker login</c> stores them in config.json. Entries match images as they do for the kubelet:
/// by host, with wildcards for whole or partial labels, and by path prefix.
/// </summary>
public sealed class DockerConfig
{
    const string DockerHub = "docker.io";

    /// <summary>The name under which Docker and its credential helpers know Docker Hub.</summary>
    const string DockerHubServer = "https://index.docker.io/v1/";

    readonly List<(string Host, string Path, RegistryCredential Credential)> _logins = [];
    readonly Dictionary<string, string> _helpers = [];
    string? _defaultHelper;

    DockerConfig() { }

    /// <exception cref="FormatException">It is no such file. The message never quotes it: it holds passwords.</exception>
    public static DockerConfig Parse(string text)
    {
        try
        {
            using var json = JsonDocument.Parse(text.TrimStart('\uFEFF'));
            DockerConfig config = new() { _defaultHelper = TextOf(json.RootElement, "credsStore") };
            foreach (var helper in FieldsOf(json.RootElement, "credHelpers"))
                config._helpers[Split(helper.Name).Host] = helper.Value.GetString() ?? "";
            foreach (var entry in FieldsOf(json.RootElement, "auths"))
            {
                // Docker Desktop keeps its own tokens under such names.
                if (entry.Name.StartsWith(DockerHubServer, StringComparison.Ordinal) && entry.Name != DockerHubServer)
                    continue;
                var (host, path) = Split(entry.Name);
                if (CredentialOf(entry) is { } credential)
                    config._logins.Add((host, path, credential));
            }

            return config;
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            throw new FormatException("""it is not JSON of the form {"auths": {"registry.example": {"auth": ...}}}""");
        }
    }

    /// <summary>The stored logins to try for a repository, the most specific first.</summary>
    public IReadOnlyList<RegistryCredential> Match(string host, string repository) =>
        [
            // A login for another path of the same host comes last, for files that rely on the path being ignored.
            .. _logins
                .Select(login => (login, Covers: repository.StartsWith(login.Path, StringComparison.Ordinal)))
                .Where(each => each.Covers ? HostMatches(each.login.Host, host) : each.login.Host == host)
                .OrderByDescending(each => each.Covers)
                .ThenByDescending(each => each.login.Host == host)
                .ThenByDescending(each => each.login.Path.Length)
                .Select(each => each.login.Credential)
                .Distinct(),
        ];

    /// <summary>
    /// The login of the host's credential helper, then those of <see cref="Match"/>. This runs a program that the file
    /// names, so it is only for the files of this machine's user, never for a Secret.
    /// </summary>
    /// <exception cref="ImageException">The helper failed, and there is no stored login to try instead.</exception>
    public async Task<IReadOnlyList<RegistryCredential>> FindAsync(
        string host,
        string repository,
        CancellationToken cancel
    )
    {
        var stored = Match(host, repository);
        if (_helpers.GetValueOrDefault(host, _defaultHelper ?? "") is not { Length: > 0 } helper)
            return stored;
        try
        {
            var server = host == DockerHub ? DockerHubServer : host;
            return await CredentialProgram.GetAsync(helper, server, cancel) is { } found ? [found, .. stored] : stored;
        }
        catch (ImageException) when (stored.Count > 0)
        {
            return stored;
        }
    }

    static bool HostMatches(string pattern, string host)
    {
        var (wanted, labels) = (pattern.Split('.', ':'), host.Split('.', ':'));
        return wanted.Length == labels.Length
            && pattern.Contains(':', StringComparison.Ordinal) == host.Contains(':', StringComparison.Ordinal)
            && wanted.Zip(labels).All(each => FileSystemName.MatchesSimpleExpression(each.First, each.Second));
    }

    static (string Host, string Path) Split(string key)
    {
        var scheme = key.IndexOf("://", StringComparison.Ordinal);
        var parts = key[(scheme < 0 ? 0 : scheme + 3)..].Split('/', 2);
        var path = parts is [_, var rest] ? rest : "";
        if (path.Split('/', 2) is ["v1" or "v2", .. var after])
            path = after.FirstOrDefault() ?? "";
        return (parts[0] is "index.docker.io" or "registry-1.docker.io" ? DockerHub : parts[0], path);
    }

    /// <summary>Null for an empty entry, which Docker leaves where a helper has the login.</summary>
    static RegistryCredential? CredentialOf(JsonProperty entry)
    {
        if (entry.Value.ValueKind == JsonValueKind.Null)
            return null;
        var (username, password) = (TextOf(entry.Value, "username"), TextOf(entry.Value, "password"));
        if (TextOf(entry.Value, "auth") is { } encoded)
        {
            var padded = encoded.Trim().PadRight((encoded.Trim().Length + 3) / 4 * 4, '=');
            var bytes = new byte[padded.Length];
            if (
                (
                    Convert.TryFromBase64String(encoded, bytes, out var length)
                    || Convert.TryFromBase64String(padded, bytes, out length)
                ) && Encoding.UTF8.GetString(bytes, 0, length).Split(':', 2) is [var user, var secret]
            )
                (username, password) = (user, secret);
            else if (username is null)
                throw new FormatException($"\"auth\" of {entry.Name} is not the base64 of USER:PASSWORD");
        }

        RegistryCredential credential = new(username ?? "", password ?? "")
        {
            IdentityToken = TextOf(entry.Value, "identitytoken"),
            RegistryToken = TextOf(entry.Value, "registrytoken"),
        };
        return credential == new RegistryCredential("", "") ? null : credential;
    }

    static List<JsonProperty> FieldsOf(JsonElement parent, string name) =>
        Find(parent, name) is { } found ? [.. found.EnumerateObject()] : [];

    internal static string? TextOf(JsonElement parent, string name) =>
        Find(parent, name)?.GetString() is { Length: > 0 } text ? text : null;

    // Go matches JSON keys without regard to case, and some tools write "Username".
    static JsonElement? Find(JsonElement parent, string name) =>
        parent
            .EnumerateObject()
            .Where(field => field.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
            .Select(field => field.Value.ValueKind == JsonValueKind.Null ? null : (JsonElement?)field.Value)
            .LastOrDefault();
}
