using System.CommandLine;
using Orchestrator.Oci;

namespace Orchestrator.Cli.Commands.Applications.Images;

/// <summary>Flags of <c>docker build</c> that scripts pass, and that change nothing here.</summary>
sealed class DockerBuildFlags
{
    const string Stored = "the image is always stored in the cluster's registry";
    const string Cache = "each node keeps its own cache";
    const string Attestations = "no attestations are made";

    readonly Option<bool> _push = new("--push") { Description = Stored };

    readonly Option[] _implied =
    [
        new Option<bool>("--load") { Description = Stored },
        new Option<bool>("--rm", "--force-rm") { Description = "the containers of steps are always removed" },
    ];

    readonly Option<string[]>[] _ignored =
    [
        Ignored("--cache-from", Cache),
        Ignored("--cache-to", Cache),
        Ignored("--provenance", Attestations),
        Ignored("--sbom", Attestations),
        Ignored("--builder", "use --node"),
        Ignored("--shm-size", "a step has the limits of a pod"),
        Ignored("--ulimit", "a step has the limits of a pod"),
    ];

    public IEnumerable<Option> All => [_push, .. _implied, .. _ignored];

    /// <param name="tags">Valid names.</param>
    public IEnumerable<string> Warnings(ParseResult parsed, IEnumerable<string> tags) =>
        _ignored
            .Where(option => parsed.GetValue(option) is [not "false", ..])
            .Select(option => $"{option.Name} {option.Description}")
            .Concat(
                tags.Where(tag => parsed.GetValue(_push) && tag.Contains('/', StringComparison.Ordinal))
                    .Select(tag =>
                        $"--push stored {tag} only in the cluster's registry; `orch image push` copies it to {ImageName.Parse(tag).Registry}"
                    )
            );

    static Option<string[]> Ignored(string name, string reason) =>
        new(name) { Description = $"has no effect: {reason}" };
}
