using System.CommandLine;
using Orchestrator.Model.Values;
using Orchestrator.NodeHost.Hosting;

namespace Orchestrator.NodeHost.Commands;

/// <summary>What image builds may use of a node.</summary>
sealed class BuildOptions
{
    readonly Option<string> _cache = new("--build-cache-size")
    {
        Description = "how much the cache of image builds may keep; a tenth of the disk, up to 20Gi, by default",
    };

    readonly Option<string> _memory = new("--build-memory")
    {
        Description = "the memory limit of a build's RUN step, such as 4Gi; half of the machine's by default",
    };

    public void AddTo(Command command)
    {
        command.Options.Add(_cache);
        command.Options.Add(_memory);
    }

    public long? CacheBytes(ParseResult parsed) => Read(parsed, _cache, least: 0);

    public long? MemoryBytes(ParseResult parsed) => Read(parsed, _memory, least: 8 << 20);

    static long? Read(ParseResult parsed, Option<string> option, long least) =>
        parsed.GetValue(option) is not { } text ? null
        : Quantity.TryParse(text, out var size) && size.Value == size.Units && size.Units >= least ? size.Units
        : throw new StartException($"{option.Name} {text}: give a size of at least {least >> 20}Mi, such as 4Gi");
}
