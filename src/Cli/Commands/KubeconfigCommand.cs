using System.CommandLine;
using System.Globalization;
using System.Security.Cryptography;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts.Security;

namespace Orchestrator.Cli.Commands;

/// <summary><c>orch kubeconfig</c>: an orch context in the form that kubectl, Helm and k9s read.</summary>
static class KubeconfigCommand
{
    public static Command Create(SharedOptions shared)
    {
        var merge = new Option<bool>("--merge")
        {
            Description =
                "add it to the first file in $KUBECONFIG, or to ~/.kube/config, and make it the current context",
        };
        var command = new Command("kubeconfig", "Print a kubeconfig for kubectl and Helm.") { merge };
        command.SetAction(parsed =>
        {
            var (entry, expires) = EntryOf(parsed, shared);
            if (!parsed.GetValue(merge))
            {
                Console.Write(Kubeconfig.Of(entry));
                return 0;
            }

            var paths = KubeconfigFiles.Paths();
            var name = KubeconfigFiles.Merge(paths, entry);
            Console.WriteLine(
                $"Context \"{name}\" in {paths[0]} is now current. Its certificate expires on {expires}."
            );
            return 0;
        });
        return command;
    }

    static (KubeconfigEntry Entry, string Expires) EntryOf(ParseResult parsed, SharedOptions shared)
    {
        if (parsed.GetValue<string>("--kubeconfig") is not null)
            throw new CliException("this command takes no --kubeconfig; $KUBECONFIG names the file to merge into");
        var named = parsed.GetValue<string>("--context");
        if (ConfigFile.Find(named) is not { Certificate: { } certificate, Key: { } key, Roots: { } roots } context)
            throw new CliException(
                "there is no certificate for a cluster: run this as root on a server, or copy admin.json from a server's data directory and add it with `orch config import`"
            );
        var end = ExpiryOf(certificate, key, roots);
        var expires = end.ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
        if (end < DateTime.UtcNow)
            throw new CliException(
                $"the context's certificate expired on {expires}; import a new copy of admin.json with `orch config import`"
            );

        var given = parsed.GetValue<string>("--server");
        if (given?.Contains(',', StringComparison.Ordinal) == true)
            throw new CliException("a kubeconfig holds one address; give --server a single one");
        var fromEnvironment = named is null ? Environment.GetEnvironmentVariable("ORCH_SERVER")?.Split(',')[0] : null;
        var server = SharedOptions.AddressOf(
            given
                ?? fromEnvironment
                ?? (context.Servers is [var first, ..] ? first : null)
                ?? throw new CliException("the context has no server; give one with --server")
        );
        if (server.Scheme != Uri.UriSchemeHttps)
            throw new CliException($"the Kubernetes API is served over https only, not over {server.Scheme}");

        var name = (named ?? ConfigFile.Read().CurrentContext) is { } own and not "default" ? $"orch-{own}" : "orch";
        var address = server.GetLeftPart(UriPartial.Authority);
        return (
            new(name, address, roots, certificate, key, shared.GivenNamespace(parsed) ?? context.Namespace),
            expires
        );
    }

    static DateTime ExpiryOf(string certificate, string key, string roots)
    {
        try
        {
            return Credential.FromPem(certificate, key, roots).Certificate.NotAfter.ToUniversalTime();
        }
        catch (CryptographicException broken)
        {
            throw new CliException($"the context's certificate is invalid: {broken.Message}");
        }
    }
}
