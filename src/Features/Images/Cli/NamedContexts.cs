using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;

namespace Orchestrator.Cli.Commands.Applications.Images;

/// <summary>The further contexts of a build, which <c>FROM</c> and <c>--from</c> name: directories and images.</summary>
static class NamedContexts
{
    const string ImageScheme = "docker-image://";

    /// <summary>Adds them to the build's first message.</summary>
    /// <returns>The absolute paths of those that are directories.</returns>
    public static Dictionary<string, string> AddTo(BuildStart start, IReadOnlyDictionary<string, string> sources)
    {
        Dictionary<string, string> directories = [];
        foreach (var (name, source) in sources)
        {
            var image = start.Contexts[name] = source.StartsWith(ImageScheme, StringComparison.Ordinal)
                ? source[ImageScheme.Length..]
                : "";
            if (image.Length > 0)
                continue;
            if (!Directory.Exists(source))
                throw new CliException(
                    $"the build context {name}={source} is neither a directory nor {ImageScheme}NAME"
                );
            directories[name] = Path.TrimEndingDirectorySeparator(Path.GetFullPath(source));
        }

        return directories;
    }
}
