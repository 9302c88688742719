using System.Runtime.InteropServices;

namespace Orchestrator.Cli.Connection;

/// <summary>
/// The public authorities of the machine, of which orch trusts none: servers are judged by the cluster's own roots. The framework reads all of them for
/// the first chain that it builds, which was most of the time that a command took. Source: openssl-env(7).
/// </summary>
static partial class PublicRoots
{
    /// <summary>Before anything is done with a certificate. Programs that orch starts get the environment as it was.</summary>
    public static void LeaveUnread()
    {
        foreach (var name in (string[])["SSL_CERT_FILE", "SSL_CERT_DIR"])
        {
            // From here on the framework has an environment of its own, which it hands to children; OpenSSL asks the C library's.
            Environment.SetEnvironmentVariable(name, Environment.GetEnvironmentVariable(name));
            _ = SetVariable(name, "/dev/null", overwrite: 1); // without memory for it they are read after all
        }
    }

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetVariable(string name, string value, int overwrite);
}
