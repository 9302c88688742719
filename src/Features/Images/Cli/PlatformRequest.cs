using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Model.Nodes;

namespace Orchestrator.Cli.Commands.Applications.Images;

/// <summary>Agrees with the server on the platforms of a build.</summary>
static class PlatformRequest
{
    public static void AddTo(BuildStart start, BuildOptions options, TextWriter warnings)
    {
        foreach (var platform in options.Platforms)
        {
            var architecture = Architectures.OfPlatform(platform)
                ?? throw new CliException(
                    $"the platform {platform} is not supported; write linux/amd64 or linux/arm64"
                );
            if (platform.Split('/') is [_, _, not ("v1" or "v8")])
                warnings.WriteLine($"warning: the variant of {platform} has no effect");
            if (architecture.Length > 0 && !start.Architectures.Contains(architecture))
                start.Architectures.Add(architecture);
        }

        start.SkipAbsentArchitectures = options.SkipsAbsentPlatforms;
        start.Platform = options.SkipsAbsentPlatforms ? "" : Architectures.ToPlatforms(start.Architectures);
    }

    /// <summary>Makes the server's choice binding for the remaining calls, which may reach another server.</summary>
    public static void Confirm(BuildStart start, BuildTargets targets, TextWriter warnings)
    {
        if (!start.SkipAbsentArchitectures)
            return;
        foreach (var skipped in start.Architectures.Except(targets.Architectures).ToList())
        {
            warnings.WriteLine($"warning: the platform linux/{skipped} has no effect: no node has it");
            start.Architectures.Remove(skipped);
        }

        (start.SkipAbsentArchitectures, start.Platform) = (false, Architectures.ToPlatforms(start.Architectures));
    }
}
