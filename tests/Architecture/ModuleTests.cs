using System.Text.RegularExpressions;
using Orchestrator.Testing;

namespace Orchestrator.Architecture;

/// <summary>Reads the sources, because a module shares its assemblies with the core, and constants leave no trace there.</summary>
public sealed class ModuleTests
{
    const string Core = "core";

    /// <summary>The command line of <c>orchd</c> has the options of the core and of modules.</summary>
    const string Daemon = "Daemon";

    static readonly string Root = RepoRoot.Below("src");
    static readonly List<Source> Sources = [.. Files("*.cs").Concat(Files("*.proto")).Select(Source.Read)];
    static readonly List<(Source User, Source Owner, string Name)> Uses = [.. UsesIn(Sources)];

    [Fact]
    public void The_core_refers_to_no_module() =>
        Assert.Empty(Uses.Where(use => use.User.Part == Core).Select(use => $"{use.User.Path} uses {use.Name}"));

    [Fact]
    public void A_module_exports_exactly_what_others_use_of_it()
    {
        var exported =
            from file in Files("exports.txt")
            from line in File.ReadLines(Path.Combine(Root, file))
            where line is not ("" or ['#', ..])
            select $"{file.Split('/')[1]}: {line}";
        var used = Uses.Where(use => use.User.Part != Core && !use.User.IsList)
            .Select(use => $"{use.Owner.Part}: {use.Name}")
            .Distinct()
            .ToList();

        string[] problems =
        [
            .. used.Except(exported).Select(each => $"not exported by {each}"),
            .. exported.Except(used).Select(each => $"unused export of {each}"),
        ];
        Assert.True(problems.Length == 0, string.Join('\n', problems));
    }

    [Fact]
    public void Modules_use_each_other_in_one_direction()
    {
        var left = Uses.Select(use => (User: use.User.Part, Owner: use.Owner.Part)).Distinct().ToList();
        while (left.RemoveAll(use => !left.Exists(other => other.User == use.Owner)) > 0) { }
        Assert.Empty(left);
    }

    [Fact]
    public void The_core_is_at_most_seven_tenths_of_the_source()
    {
        var lines = ((string[])["*.cs", "*.proto", "*.ts", "*.tsx", "*.css"])
            .SelectMany(Files)
            .Where(path => !path.Contains("/tests/", StringComparison.Ordinal))
            .ToLookup(
                path => path.StartsWith("Features/", StringComparison.Ordinal),
                path => File.ReadLines(Path.Combine(Root, path)).Count()
            );
        Assert.InRange(lines[false].Sum() / (double)(lines[false].Sum() + lines[true].Sum()), 0, 0.7);
    }

    [Theory]
    [InlineData("using M;\nclass A { Thing x; }", 1)]
    [InlineData("class A { string x = $\"{M.Thing.Limit}\"; }", 1)]
    [InlineData("using M;\nclass A { int x = 1.Twice(); }", 1)]
    [InlineData("class A { int Thing; }", 0)]
    public void A_use_is_found_by_type_constant_or_extension(string code, int found) =>
        Assert.Equal(
            found,
            UsesIn([
                    new("Model/A.cs", $"namespace Model;\n{code}"),
                    new(
                        "Features/X/Logic/Thing.cs",
                        "namespace M;\nstatic class Thing\n{\n    static int Twice(this int n) => 2 * n;\n}"
                    ),
                ])
                .Count()
        );

    static IEnumerable<string> Files(string pattern) =>
        Directory
            .EnumerateFiles(Root, pattern, SearchOption.AllDirectories)
            .Select(path => Path.GetRelativePath(Root, path))
            .Where(path => !Regex.IsMatch(path, "/(bin|obj|node_modules)/"));

    static IEnumerable<(Source, Source, string)> UsesIn(List<Source> sources)
    {
        var owners = (from source in sources from name in source.Declared select (Name: name, Source: source)).ToLookup(
            each => each.Name,
            each => each.Source
        );
        return from user in sources
            from name in user.Names
            let seen = owners[name].Where(owner => user.Sees(owner.Namespace, name)).ToList()
            where
                seen.Count > 0
                && seen.TrueForAll(owner => owner.Part is not (Core or Daemon) && owner.Part != user.Part)
            select (user, seen[0], name);
    }

    sealed class Source(string path, string text)
    {
        readonly string _code = path.EndsWith(".proto", StringComparison.Ordinal)
            ? ""
            : Regex.Replace(text, """(?m)^\s*(//|using [\w.]+;|namespace ).*|(?<![$\w)}])"(\\.|[^"\\\n])*"|//.*""", "");

        public string Path => path;

        public bool IsList { get; } = Regex.IsMatch(path, @"^Features/\w+\.cs$");

        public string Part { get; } =
            path.Split('/') switch
            {
                ["Features", var module, ..] => module,
                [Daemon, ..] => Daemon,
                _ => Core,
            };

        public string Namespace { get; } =
            path.EndsWith(".proto", StringComparison.Ordinal)
                ? "Orchestrator.Contracts"
                : Regex.Match(text, @"(?m)^namespace ([\w.]+)").Groups[1].Value;

        /// <summary>Types, extension methods with a dot, and gRPC clients. The core's streams carry the messages of modules.</summary>
        public IEnumerable<string> Declared =>
            IsList
                ? []
                :
                [
                    .. Captures(_code, @"(?m)^(?:[a-z]+ )*(?:record|class|struct|enum|interface) ([A-Z]\w*)"),
                    .. Captures(_code, @"(\w+)(?:<[^>]*>)?\(\s*this ").Select(name => $".{name}"),
                    .. Captures(text, @"(?m)^service (\w+)").Select(name => $"{name}Client"),
                ];

        public IEnumerable<string> Names =>
            Captures(_code, @"\b([A-Z]\w+)").Union(Captures(_code, @"(\.[A-Z]\w+)[(<]"));

        public static Source Read(string path) => new(path, File.ReadAllText(System.IO.Path.Combine(Root, path)));

        public bool Sees(string @namespace, string name) =>
            $"{Namespace}.".StartsWith($"{@namespace}.", StringComparison.Ordinal)
            || text.Contains($"using {@namespace};", StringComparison.Ordinal)
            || text.Contains($"{@namespace.Split('.')[^1]}.{name}", StringComparison.Ordinal);

        static IEnumerable<string> Captures(string code, string pattern) =>
            Regex.Matches(code, pattern).Select(match => match.Groups[1].Value);
    }
}
