using System.CommandLine;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.ApiServer.Authentication;
using Orchestrator.Daemon.Server;
using Orchestrator.NodeHost.Hosting;

namespace Orchestrator.Daemon.Commands;

/// <summary>A server's options for OIDC, named as kube-apiserver's, and for the audit log.</summary>
sealed class AccessOptions
{
    readonly Option<string> _issuer = Text(
        "--oidc-issuer-url",
        "https URL of an OpenID Connect provider whose ID tokens authenticate users"
    );
    readonly Option<string> _client = Text("--oidc-client-id", "the audience that those tokens must have");
    readonly Option<string> _userClaim = Text(
        "--oidc-username-claim",
        "the claim with the user's name; sub by default"
    );
    readonly Option<string> _userPrefix = Text(
        "--oidc-username-prefix",
        "put before that name, or - for nothing; by default the issuer and #, but nothing for email"
    );
    readonly Option<string> _groupsClaim = Text("--oidc-groups-claim", "the claim with the user's groups");
    readonly Option<string> _groupsPrefix = Text("--oidc-groups-prefix", "put before each group");
    readonly Option<string> _roots = Text(
        "--oidc-ca-file",
        "PEM file of the provider's CA; the machine's CAs by default"
    );
    readonly Option<string[]> _required = new("--oidc-required-claim")
    {
        Description = "a claim that tokens must have, as name=value; repeatable",
    };
    readonly Option<string> _directory = Text(
        "--audit-log-dir",
        "where the audit log is written; audit in the data directory by default"
    );
    readonly Option<int> _size = new("--audit-log-maxsize")
    {
        Description = "MiB after which a new audit log file begins",
        DefaultValueFactory = _ => new AuditSettings().FileMebibytes,
    };
    readonly Option<int> _files = new("--audit-log-files")
    {
        Description = "how many audit log files are kept; 0 turns the log off",
        DefaultValueFactory = _ => new AuditSettings().Files,
    };

    Option[] Oidc => [_issuer, _client, _userClaim, _userPrefix, _groupsClaim, _groupsPrefix, _roots, _required];

    public void AddTo(Command command) => Array.ForEach([.. Oidc, _directory, _size, _files], command.Options.Add);

    /// <exception cref="StartException">An option is invalid.</exception>
    public ServerSettings With(ParseResult parsed, ServerSettings settings)
    {
        var audit = new AuditSettings(parsed.GetValue(_directory), parsed.GetValue(_size), parsed.GetValue(_files));
        if (audit is { FileMebibytes: < 1 } or { Files: < 0 } or { Directory: "" })
            throw new StartException(
                $"{_size.Name} must be at least 1, {_files.Name} at least 0, and {_directory.Name} not empty"
            );
        return settings with
        {
            Audit = audit,
            Oidc = Oidc.Any(option => parsed.GetResult(option) is not null) ? ReadOidc(parsed) : null,
        };
    }

    OidcOptions ReadOidc(ParseResult parsed)
    {
        if (parsed.GetValue(_issuer) is not { } issuer || parsed.GetValue(_client) is not { Length: > 0 } client)
            throw new StartException($"OIDC needs both {_issuer.Name} and {_client.Name}");
        if (
            !Uri.TryCreate(issuer, UriKind.Absolute, out var url)
            || url is not { Scheme: "https", Query: "", Fragment: "", UserInfo: "" }
        )
            throw new StartException($"{_issuer.Name} {issuer} must be an https URL without query, fragment or user");
        return new(issuer, client)
        {
            UsernameClaim = parsed.GetValue(_userClaim) ?? "sub",
            UsernamePrefix = parsed.GetValue(_userPrefix) is { Length: > 0 } prefix ? prefix : null,
            GroupsClaim = parsed.GetValue(_groupsClaim),
            GroupsPrefix = parsed.GetValue(_groupsPrefix) ?? "",
            RequiredClaims = [.. (parsed.GetValue(_required) ?? []).Select(ReadClaim)],
            Roots = parsed.GetValue(_roots) is { } file ? ReadRoots(file) : null,
        };
    }

    (string, string) ReadClaim(string text) =>
        text.Split('=', 2) is [{ Length: > 0 } name, var value]
            ? (name, value)
            : throw new StartException($"{_required.Name} {text} must be name=value");

    X509Certificate2Collection ReadRoots(string file)
    {
        try
        {
            X509Certificate2Collection roots = [];
            roots.ImportFromPemFile(file);
            return roots.Count > 0 ? roots : throw new CryptographicException("it has no PEM certificate");
        }
        catch (Exception failure)
            when (failure is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new StartException($"{_roots.Name} {file} can't be used: {failure.Message}");
        }
    }

    static Option<string> Text(string name, string description) => new(name) { Description = description };
}
