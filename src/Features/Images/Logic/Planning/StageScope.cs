using Orchestrator.Dockerfiles.Paths;

namespace Orchestrator.Dockerfiles.Planning;

/// <summary>What an instruction sees: the variables and the configuration that those before it left.</summary>
sealed class StageScope(BuildSettings settings, ExpansionBudget budget, char escape, ImageConfig config)
{
    static readonly string[] ProxyArgs = ["http_proxy", "https_proxy", "ftp_proxy", "no_proxy", "all_proxy"];

    public ImageConfig Config => config;

    /// <summary>Of ENV and ARG together. As in BuildKit, the later instruction wins.</summary>
    public OrderedDictionary<string, string> Variables { get; init; } = [];

    public static bool IsProxyArg(string name) => ProxyArgs.Contains(name, StringComparer.OrdinalIgnoreCase);

    public string Expand(string word) =>
        new Expansion(word, Variables.GetValueOrDefault, budget, escape, keepsQuotes: false).Run();

    public string ExpandHeredoc(string body) =>
        new Expansion(body, Variables.GetValueOrDefault, budget, '\\', keepsQuotes: true).Run();

    /// <summary>The clean form of a path that may be relative to the working directory.</summary>
    public string Resolve(string path) => PosixPath.From(config.Text("WorkingDir"), path);

    public List<string> Environment()
    {
        budget.Spend(Variables.Sum(variable => (long)variable.Key.Length + variable.Value.Length + 1));
        return [.. Variables.Select(variable => $"{variable.Key}={variable.Value}")];
    }

    /// <summary>Each proxy argument in both spellings, unless the Dockerfile sets that one.</summary>
    public List<string> Proxies() =>
        [
            .. from name in ProxyArgs
            let value = Proxy(name)
            from spelling in (string[])[name, name.ToUpperInvariant()]
            where value is not null && !Variables.ContainsKey(spelling)
            select $"{spelling}={settings.Args.GetValueOrDefault(spelling, value)}",
        ];

    string? Proxy(string name) =>
        settings.Args.GetValueOrDefault(name) ?? settings.Args.GetValueOrDefault(name.ToUpperInvariant());

    /// <param name="globals">
    /// The scope before the first FROM, from which an ARG without a default takes its value.
    /// </param>
    public void DeclareArgs(IEnumerable<string> words, StageScope globals)
    {
        foreach (var parts in words.Select(word => word.Split('=', 2)))
        {
            if (parts[0].Length == 0)
                throw new InstructionException("ARG needs a name before the =");
            var value = settings.Args.GetValueOrDefault(parts[0])
                ?? (parts is [_, var fallback] ? Expand(fallback) : globals.Variables.GetValueOrDefault(parts[0]));
            if (value is not null)
                Variables[parts[0]] = value;
        }
    }

    public StageScope Inherit()
    {
        budget.Spend(config.Document.ToJsonString().Length + Variables.Count);
        return new(settings, budget, escape, new ImageConfig(config.Document)) { Variables = new(Variables) };
    }
}
