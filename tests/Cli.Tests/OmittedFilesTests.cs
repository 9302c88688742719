using Orchestrator.Cli.Commands;
using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Cli.Commands.Applications.Images;
using Orchestrator.Compose.Conversion;
using Orchestrator.Contracts;
using Orchestrator.Dockerfiles.Paths;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cli.Tests;

/// <summary>What a deploy leaves out of build contexts and of the copies of bind mounts.</summary>
public sealed class OmittedFilesTests : IDisposable
{
    readonly string _work = new LocalFiles().RealPath(Directory.CreateTempSubdirectory("orch-omitted").FullName);

    string Root => $"{_work}/shop";

    public void Dispose() => Directory.Delete(_work, recursive: true);

    [Theory]
    [InlineData("COPY . .", "")]
    [InlineData("COPY .env* *.log ./", "")]
    [InlineData("COPY src /src", "")]
    [InlineData("COPY dist /www", "dist/app.js dist/build.log")]
    [InlineData("COPY dist/*.js /www/", "dist/app.js dist/build.log")]
    [InlineData("ARG OUT=dist\nADD ./$OUT/app.js /", "dist/app.js")]
    [InlineData("COPY .env prod.env ./", ".env prod.env")]
    [InlineData("COPY out /www", "out/page")]
    [InlineData("RUN --mount=source=.git/HEAD,target=/head true", ".git/HEAD")]
    [InlineData("COPY --from=other .env /", "")]
    [InlineData("COPY .env .\nFROM base AS production", "")]
    public async Task A_context_has_private_and_ignored_paths_only_if_the_build_names_them(string steps, string more)
    {
        Write(".env", ".env.local", ".env.example", ".env.test", "prod.env", "api/.env", "api/main", "a.log");
        Write("src/app", "src/debug.log", "dist/app.js", "dist/build.log", "dist/.env", "out/page", "out/.gitkeep");
        await GitAsync(Root, "*.log\ndist\nout/*", ".env.test", "prod.env", "out/.gitkeep");

        Assert.Equal(
            Sorted($".env.example .env.test .gitignore api/main out/.gitkeep src/app {more}"),
            Context(new([$"{Root}/prod.env"]), Root, steps)
        );
    }

    [Fact]
    public async Task A_submodule_has_rules_of_its_own_and_a_context_may_lie_anywhere_in_a_repository()
    {
        Write("web/page", "web/a.log", "web/theme/style", "web/theme/cache/x", "dist/deep/site/a.log");
        await GitAsync(Root, "*.log\ndist");
        await GitAsync($"{Root}/web/theme", "cache");
        OmittedFiles omitted = new([]);

        Assert.Equal(Sorted("page theme/.gitignore theme/style"), Context(omitted, $"{Root}/web"));
        Assert.Equal("web/a.log, web/theme/.git, web/theme/cache", omitted.TakeList(Root));
        Assert.Equal(["deep/site/a.log"], Context(omitted, $"{Root}/dist"));
        Assert.Equal(["a.log"], Context(omitted, $"{Root}/dist/deep/site"));
        Assert.Null(omitted.TakeList(Root));
    }

    [Fact]
    public void Without_a_repository_env_files_stay_out_also_behind_a_link()
    {
        Write(".gitignore", ".env.production", ".envrc", "config/live", "a.log");
        File.CreateSymbolicLink($"{Root}/vars", "config/live");
        Directory.CreateSymbolicLink($"{_work}/link", Root);
        List<string> read = [];
        OmittedFiles omitted = new(read);
        Assert.Equal(["live"], omitted.Reader.List($"{Root}/config"));

        read.Add($"{_work}/link/vars");

        Assert.Equal(Sorted(".envrc .gitignore a.log"), Context(omitted, $"{_work}/link"));
        Assert.Equal(Sorted(".envrc .gitignore a.log config"), omitted.Reader.List(Root).Order(StringComparer.Ordinal));
        Assert.Empty(omitted.Reader.List($"{Root}/config"));
    }

    [Theory]
    [InlineData("data", false, null, "")]
    [InlineData("data/db", false, null, "")]
    [InlineData("data", false, "settings", "settings")]
    [InlineData("data", true, null, "db/rows settings")]
    [InlineData("html", false, null, "page")]
    [InlineData("html", false, ".env", ".env page")]
    [InlineData("html", true, null, "page uploads/photo")]
    public async Task A_claim_gets_what_Git_ignores_only_if_nothing_writes_to_it(
        string mounted,
        bool isReadOnly,
        string? file,
        string expected
    )
    {
        Write("data/db/rows", "data/settings", "html/page", "html/.env", "html/uploads/photo");
        await GitAsync(Root, "/data\nuploads/");
        BindClaim claim = new($"{Root}/{mounted}", mounted, IsBare: false);
        List<SyncedMount> mounts = [new(claim, isReadOnly, []), new(claim, true, []) { Part = file ?? "" }];

        var omits = new ReleaseMounts(1, new([]), Root).FilterOf(claim, mounts);

        var files = new LocalTree(claim.Path).List(omits).Values.Where(each => each.Type == ContainerFile.FileType);
        Assert.Equal(Sorted(expected), files.Select(each => each.Path).Order(StringComparer.Ordinal));
    }

    static IEnumerable<string> Sorted(string paths) =>
        paths.Split(' ', StringSplitOptions.RemoveEmptyEntries).Order(StringComparer.Ordinal);

    static async Task GitAsync(string directory, string ignored, params string[] tracked)
    {
        await File.WriteAllTextAsync($"{directory}/.gitignore", ignored);
        await Shell.RunAsync("git", "init", "-q", directory);
        await Shell.RunAsync(["git", "-C", directory, "add", "-f", ".gitignore", .. tracked]);
    }

    /// <summary>The files and links that a node is shown.</summary>
    List<string> Context(OmittedFiles omitted, string root, string steps = "COPY . .")
    {
        var named = NamedSources.Of(new() { Dockerfile = $"FROM base\n{steps}", Contexts = { ["other"] = "" } });
        BuildContext context = new(root, PathFilter.None, new(_work, root), omitted.Below(root, named[""]));
        return
        [
            .. context
                .Respond(new() { Kind = ContextQuery.Types.Kind.ListTree, Paths = { "" } }, default)
                .SelectMany(each => each.Entries.Entries)
                .Where(each => (each.Mode & ContainerFile.TypeMask) != ContainerFile.DirectoryType)
                .Select(each => each.Path)
                .Order(StringComparer.Ordinal),
        ];
    }

    void Write(params string[] paths)
    {
        foreach (var path in paths.Select(path => $"{Root}/{path}"))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path) ?? "");
            File.WriteAllText(path, "");
        }
    }
}
