using System.CommandLine;
using System.CommandLine.Parsing;
using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Loading;
using Orchestrator.Manifests.Files;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;

namespace Orchestrator.Cli.Commands.Applications.Deploy;

/// <summary>After a command has found nothing: names the namespace of this folder's project, if that has the object.</summary>
static class NamespaceHint
{
    /// <summary>Their first argument may be a pod's bare name.</summary>
    static readonly string[] PodCommands = ["logs", "exec", "attach", "port-forward"];

    public static async Task PrintAsync(SharedOptions shared, ParseResult parsed)
    {
        using CancellationTokenSource limit = new(TimeSpan.FromSeconds(2));
        try
        {
            if (
                shared.GivenNamespace(parsed) is not null
                || shared.Namespace(parsed) != Namespace.Default
                || ProjectNamespace() is not { } home
                || home == Namespace.Default
            )
                return;
            using var cluster = shared.Connect(parsed);
            foreach (var target in TargetsOf(parsed).Where(each => each.Kind.Namespaced))
            {
                if (
                    await HasAsync(cluster, Namespace.Default, target, limit.Token)
                    || !await HasAsync(cluster, home, target, limit.Token)
                )
                    continue;
                var what = target.Name is null ? $"{target.Kind.Plural} are" : $"{target} is";
                await Console.Error.WriteLineAsync(
                    $"{what} in namespace {home}, that of this folder's project; add -n {home}"
                );
                return;
            }
        }
        catch (Exception failure)
            when (failure
                    is CliException
                        or RpcException
                        or OperationCanceledException
                        or IOException
                        or UnauthorizedAccessException
            )
        {
            // The command has said what went wrong, and this was only a guess at why.
        }
    }

    static string? ProjectNamespace()
    {
        Dictionary<string, string> variables = [];
        foreach (var name in (string[])["HOME", "COMPOSE_PROJECT_NAME", "COMPOSE_FILE"])
        {
            if (Environment.GetEnvironmentVariable(name) is { } value)
                variables[name] = value;
        }

        var options = DeploySource.WithDockerfile(new(SlashPath.FromLocal(Environment.CurrentDirectory), variables));
        return ProjectLoader.Load(options, new LocalFiles()).Name is { } project
            ? ComposeNames.ObjectName(project)
            : null;
    }

    static IReadOnlyList<Target> TargetsOf(ParseResult parsed)
    {
        var words = parsed
            .CommandResult.Children.OfType<ArgumentResult>()
            .Take(1)
            .SelectMany(each => each.Tokens)
            .Select(each => each.Value)
            .ToList();
        return words is [] ? []
            : words[0].Contains('/', StringComparison.Ordinal)
                ? Target.Read([.. words.TakeWhile(word => word.Contains('/', StringComparison.Ordinal))])
            : Target.Read(PodCommands.Contains(parsed.CommandResult.Command.Name) ? [Pod.KindName, words[0]] : words);
    }

    static async Task<bool> HasAsync(
        ClusterConnection cluster,
        string @namespace,
        Target target,
        CancellationToken token
    )
    {
        try
        {
            return (await new Query(@namespace, "").FindAsync(cluster, target, token)).Count > 0;
        }
        catch (RpcException absent) when (absent.StatusCode is StatusCode.NotFound or StatusCode.PermissionDenied)
        {
            return false;
        }
    }
}
