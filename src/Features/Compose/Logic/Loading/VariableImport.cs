using Orchestrator.Compose.Syntax;
using Orchestrator.Manifests;
using Orchestrator.Manifests.Files;

namespace Orchestrator.Compose.Loading;

/// <summary>
/// Gives one load of a project the application's stored variables in place of its env files, secret files and the shell.
/// A local file is imported when the cluster does not know it, and replaces stored values only on request.
/// </summary>
public sealed class VariableImport(ApplicationVariables stored)
{
    const string HowToImport = "deploy with --import-env to take the local values";

    readonly ApplicationVariables _stored = stored;
    readonly HashSet<string> _seen = [];
    readonly HashSet<string> _paths = [];
    readonly HashSet<string> _unasked = [];
    Dictionary<string, string> _shell = [];
    string _directory = "/";

    /// <summary>This machine's files; null if a release is loaded again without its folder.</summary>
    public IFileReader? Folder { get; init; }

    /// <summary>Local values replace stored ones.</summary>
    public bool Replaces { get; init; }

    /// <summary>The same for the files of <c>--env-file</c> alone.</summary>
    public bool ReplacesMain { get; init; }

    /// <summary>Follows the name of each local file, so that a preview reads none of production's.</summary>
    public string Suffix { get; init; } = "";

    /// <summary>The services get the variables of <c>--env-file</c> as their <c>.env</c>.</summary>
    public bool HasOneFile { get; init; }

    public ApplicationVariables Result { get; private set; } = stored;

    /// <summary>The local files that hold private values, whether they exist or not.</summary>
    public IReadOnlyCollection<string> Paths => _paths;

    /// <summary>The variables that came from a new file, with no request to replace anything.</summary>
    public IReadOnlySet<string> Unasked => _unasked;

    /// <summary>What fills in the Compose file.</summary>
    /// <param name="envFiles">Of <c>--env-file</c>.</param>
    /// <param name="read">Null for a file that does not exist.</param>
    internal Dictionary<string, string> ForProject(
        string directory,
        IReadOnlyList<string> envFiles,
        IReadOnlyDictionary<string, string> shell,
        Func<string, Dictionary<string, string>?> read,
        Diagnostics diagnostics
    )
    {
        _directory = directory;
        var dotEnv = SlashPath.Join(directory, ApplicationVariables.DotEnv);
        // Tools such as direnv export the local file, which must not get past the rules for that file.
        var exported = Folder is null ? null : diagnostics.Muted(() => read(dotEnv));
        _shell = shell.Where(each => exported?.GetValueOrDefault(each.Key) != each.Value).ToDictionary();
        _paths.UnionWith([dotEnv, .. envFiles]);
        var isNamed = envFiles.Count > 0 && (ReplacesMain || Suffix.Length == 0);
        var key = isNamed && !HasOneFile && Result.Files.IsEmpty ? ApplicationVariables.EnvFileFlag : Result.Main;
        if (isNamed)
            Resolve(key, envFiles[^1], () => Merged(envFiles.Select(read)), Replaces || ReplacesMain, diagnostics);
        else if (key == ApplicationVariables.DotEnv)
            Resolve(key, dotEnv + Suffix, () => read(dotEnv + Suffix), Replaces, diagnostics);
        Dictionary<string, string> variables = new(Result.In(key));
        foreach (var (name, value) in Result.In(ApplicationVariables.Shell).Concat(_shell))
            variables[name] = value;
        return variables;

        static Dictionary<string, string>? Merged(IEnumerable<Dictionary<string, string>?> files) =>
            files.OfType<Dictionary<string, string>>().ToList() is [_, ..] found
                ? found.SelectMany(each => each).Reverse().DistinctBy(each => each.Key).ToDictionary()
                : null;
    }

    /// <returns>Null if neither the cluster nor the folder has it.</returns>
    internal IReadOnlyDictionary<string, string>? OfEnvFile(
        string path,
        Func<string, Dictionary<string, string>?> read,
        Diagnostics diagnostics
    )
    {
        Resolve(KeyOf(path), path + Suffix, () => read(path + Suffix), Replaces, diagnostics);
        _paths.Add(path);
        return Result.Files.GetValueOrDefault(KeyOf(path));
    }

    /// <inheritdoc cref="OfEnvFile"/>
    internal byte[]? OfSecretFile(string path, Func<string, byte[]?> read, Diagnostics diagnostics)
    {
        var (key, local) = (KeyOf(path), path + Suffix);
        _paths.UnionWith([path, local]);
        var known = Result.SecretFiles.GetValueOrDefault(key);
        if (Folder is not null && _seen.Add($"secret {key}"))
        {
            var imports = known is null || Replaces;
            var content = (imports ? read(local) : diagnostics.Muted(() => read(local))) is { } bytes
                ? Convert.ToBase64String(bytes)
                : known;
            if (imports && content is not null)
                Result = Result with { SecretFiles = Result.SecretFiles.SetItem(key, known = content) };
            else if (content != known)
                diagnostics.Warn(PlaceOf(local), "", $"differs from the cluster's, which stays; {HowToImport}");
        }

        return known is null ? null : Convert.FromBase64String(known);
    }

    /// <summary>Why a required file is an error.</summary>
    internal string Missing(string path) =>
        $"{KeyOf(path + Suffix)} does not exist, and the cluster has no values for it"
        + (Suffix.Length > 0 ? "; a preview gets none of production's, so write its own there" : "");

    /// <summary>Stores what the Compose file took from the shell, so that the next deploy does not need it.</summary>
    internal void TakeFromShell(IEnumerable<VariableUse> uses, Diagnostics diagnostics)
    {
        foreach (var use in uses.Where(each => Folder is not null && _shell.ContainsKey(each.Name)))
        {
            var (value, ofFile) = (_shell[use.Name], Result.In(Result.Main).GetValueOrDefault(use.Name));
            var earlier = Result.In(ApplicationVariables.Shell).GetValueOrDefault(use.Name);
            if (value == (earlier ?? ofFile))
                continue;
            if (earlier is null && _stored.In(_stored.Main).ContainsKey(use.Name) && !Replaces)
                diagnostics.Error(
                    use.Place,
                    use.Path,
                    $"{use.Name} of this shell differs from the application's; unset it here, or {HowToImport}"
                );
            else
                Result = Result.With(ApplicationVariables.Shell, [new(use.Name, value)]);
        }
    }

    void Resolve(
        string key,
        string path,
        Func<Dictionary<string, string>?> read,
        bool replaces,
        Diagnostics diagnostics
    )
    {
        _paths.Add(path);
        if (Folder is null || !_seen.Add(key))
            return;
        if (replaces || !Result.Files.TryGetValue(key, out var known))
        {
            if (read() is not { } values)
                return;
            _unasked.UnionWith(replaces ? [] : values.Keys);
            if (key == Result.Main)
                Result = values.Keys.Aggregate(Result, (all, name) => all.Unset(name, ApplicationVariables.Shell));
            Result = Result.With(key, values);
        }
        else if (
            diagnostics.Muted(read)?.Where(each => known.GetValueOrDefault(each.Key) != each.Value).ToList()
            is [_, ..] different
        )
            diagnostics.Warn(
                PlaceOf(path),
                "",
                $"is not used, and differs from the cluster in {string.Join(", ", different.Select(each => each.Key))}; see `orch env set`, or {HowToImport}"
            );
    }

    Place PlaceOf(string path) => new(KeyOf(path), 0, 0);

    string KeyOf(string path) => SlashPath.GetRelativePath(_directory, path);
}
