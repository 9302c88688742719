using System.Text.Json.Nodes;
using Orchestrator.Contracts;
using Orchestrator.Dockerfiles;
using Orchestrator.Dockerfiles.Paths;
using Orchestrator.Dockerfiles.Planning;

namespace Orchestrator.Cli.Commands.Applications.Images;

/// <summary>The paths of its contexts that a build names in COPY, ADD or a bind mount. A wildcard ends a path.</summary>
static class NamedSources
{
    /// <summary>The node is not chosen yet, and a path may contain <c>$TARGETARCH</c>.</summary>
    static readonly string[] Architectures = ["amd64", "arm64"];

    /// <returns>By the context's name, which is empty for the main one.</returns>
    public static ILookup<string, string> Of(BuildStart start)
    {
        var file = Dockerfile.Parse(start.Dockerfile);
        return (
            from architecture in Architectures
            from stage in StagesOf(file, start, architecture)
            from source in stage.Steps.SelectMany(SourcesOf)
            let context = source.From as Source.Context
            let names = PosixPath.Clean(source.Path).Split('/')
            let path = string.Join('/', names.TakeWhile(name => !name.AsSpan().ContainsAny("*?[")))
            where context is not null && path.Length > 0
            select (context.Name, path)
        )
            .Distinct()
            .ToLookup(each => each.Name, each => each.path);
    }

    /// <summary>Those that the target needs, without what the base images add. The node reports an invalid file.</summary>
    static IReadOnlyList<StagePlan> StagesOf(Dockerfile file, BuildStart start, string architecture)
    {
        BuildSettings settings = new(architecture)
        {
            Target = start.Target,
            Args = start.Args,
            Contexts = start.Contexts,
        };
        for (Dictionary<string, JsonObject> images = []; ; )
        {
            var result = BuildPlanner.Plan(file, settings, images);
            if (result is not PlanResult.NeedsImage needed)
                return (result as PlanResult.Planned)?.Stages ?? [];
            images[needed.Name] = [];
        }
    }

    static IEnumerable<(Source From, string Path)> SourcesOf(Step step) =>
        step switch
        {
            CopyStep copy => copy.Inputs.OfType<CopyInput.Files>().Select(files => (copy.From, files.Written)),
            RunStep run => run.Mounts.Select(mount => (mount.From, mount.Path)),
            _ => [],
        };
}
