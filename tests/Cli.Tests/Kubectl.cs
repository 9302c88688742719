using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cli.Tests;

/// <summary>Runs the real kubectl against a server that has discovery and one pod: <c>get</c> and <c>run</c> have no --local.</summary>
static class Kubectl
{
    public const string Program = "kubectl";

    /// <param name="pod">The JSON of pod/web.</param>
    public static async Task<ShellResult> RunAsync(IEnumerable<string> words, string pod = "{}")
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        await using var app = builder.Build();
        app.Run(http =>
        {
            var body = http.Request.Path.Value switch
            {
                "/api" => """{"kind":"APIVersions","versions":["v1"]}""",
                "/apis" => """{"kind":"APIGroupList","groups":[]}""",
                "/api/v1" =>
                    """{"groupVersion":"v1","resources":[{"name":"pods","singularName":"pod","namespaced":true,"kind":"Pod","verbs":["get"]}]}""",
                "/api/v1/namespaces/default/pods/web" => pod,
                _ => null,
            };
            (http.Response.StatusCode, http.Response.ContentType) = (body is null ? 404 : 200, "application/json");
            return http.Response.WriteAsync(body ?? "");
        });
        await app.StartAsync();
        var cache = Directory.CreateTempSubdirectory("kubectl-");
        try
        {
            return await Shell.TryAsync([
                CondaPrograms.PathOf(Program),
                "--kubeconfig=/dev/null",
                $"--server={app.Urls.Single()}",
                $"--cache-dir={cache.FullName}",
                .. words,
            ]);
        }
        finally
        {
            cache.Delete(recursive: true);
        }
    }
}
