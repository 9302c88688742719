using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Commands;
using Orchestrator.Compose.Loading;
using Orchestrator.Testing;

namespace Orchestrator.Compose.Tests;

/// <summary>Our reading of a project equals that of <c>docker-compose config</c>.</summary>
public sealed class DifferentialTests
{
    const string Program = "docker-compose";

    /// <summary>Where an empty or false value means something.</summary>
    static readonly string[] UserKeys =
    [
        "environment",
        "args",
        "labels",
        "annotations",
        "sysctls",
        "networks",
        "depends_on",
    ];

    public static TheoryData<string> Projects =>
        [.. TestProject.Names.Where(name => !name.StartsWith("bad-", StringComparison.Ordinal))];

    [CondaTheory(Program)]
    [MemberData(nameof(Projects))]
    public void A_project_is_read_as_docker_compose_reads_it(string name)
    {
        using TestProject project = new(TestProject.TextOf(name));

        Assert.Equal([], Differences(project.Options, mustBeValid: true));
    }

    [CondaTheory(Program)]
    [InlineData("--profile debug")]
    [InlineData("--profile *")]
    [InlineData("-p other --env-file other.env")]
    [InlineData("-f compose.yaml")]
    [InlineData("-f compose.yaml -f deploy/prod.yaml")]
    [InlineData("-f deploy/prod.yaml")]
    [InlineData("-f deploy/prod.yaml --project-directory .")]
    public void Options_select_what_they_select_in_docker_compose(string line)
    {
        using TestProject project = new(TestProject.TextOf("overrides"));
        var given = line.Split(' ').Chunk(2).ToLookup(pair => pair[0], pair => pair[1]);
        var options = project.Options with
        {
            Files = [.. given["-f"]],
            Profiles = [.. given["--profile"]],
            EnvFiles = [.. given["--env-file"]],
            Name = given["-p"].FirstOrDefault(),
            ProjectDirectory = given["--project-directory"].FirstOrDefault(),
        };

        Assert.Equal([], Differences(options, mustBeValid: true));
    }

    [CondaFact(Program)]
    public void Published_projects_are_read_as_docker_compose_reads_them()
    {
        var differences = PublishedProjects
            .All()
            .SelectMany(options =>
                Differences(options, mustBeValid: false).Select(line => $"{options.Files[0]}: {line}")
            )
            .ToList();

        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    /// <param name="mustBeValid">If not, both may reject it.</param>
    static List<string> Differences(ProjectOptions options, bool mustBeValid)
    {
        var project = ProjectLoader.Load(options, new LocalFiles());
        var (theirs, complaint) = Config(options);
        if (theirs is null)
            return project.Diagnostics.HasErrors && !mustBeValid ? [] : [$"docker-compose rejects it: {complaint}"];
        if (project.Diagnostics.HasErrors)
            return [.. project.Diagnostics.Errors.Select(each => $"we reject it: {each}")];
        var (our, their) = (Leaves(project.ToJson()).ToHashSet(), Leaves(theirs).ToHashSet());
        // It leaves out the networks, volumes, secrets and configs that no service uses.
        var used = their.Select(Resource).ToHashSet();
        return
        [
            .. our.Except(their)
                .Where(leaf => leaf.StartsWith("/services/", StringComparison.Ordinal) || used.Contains(Resource(leaf)))
                .Select(leaf => $"only ours: {leaf}"),
            .. their.Except(our).Select(leaf => $"only theirs: {leaf}"),
        ];

        static string Resource(string leaf) => string.Join('/', leaf.Split('/').Take(3));
    }

    /// <summary>Each value with its path, as text, and without the zero values that Go leaves out.</summary>
    static IEnumerable<string> Leaves(JsonNode? node, string path = "", bool keepsEmpty = false)
    {
        var key = path[(path.LastIndexOf('/') + 1)..];
        if (key.StartsWith("x-", StringComparison.Ordinal) && !keepsEmpty)
            return [];
        return node switch
        {
            JsonObject { Count: > 0 } map => map.SelectMany(each =>
                Leaves(each.Value, $"{path}/{each.Key}", UserKeys.Contains(key))
            ),
            JsonArray list when key == "extra_hosts" => list.Select(each => $"{path}: {each}"),
            JsonArray list => list.SelectMany((each, i) => Leaves(each, $"{path}/{i}", keepsEmpty: true)),
            null or JsonObject when keepsEmpty =>
            [
                $"{path}: {(path.Contains("labels/", StringComparison.Ordinal) ? "" : "null")}",
            ],
            null or JsonObject => [],
            _ when key == "create_host_path" => node.GetValueKind() == JsonValueKind.False ? [$"{path}: false"] : [],
            _ when !keepsEmpty && $"{node}" is "" or "false" or "0" => [],
            _ => [$"{path}: {node}"],
        };
    }

    static (JsonNode? Config, string Error) Config(ProjectOptions options)
    {
        string[] arguments =
        [
            .. Each("-f", options.Files),
            .. Each("--profile", options.Profiles),
            .. Each("--env-file", options.EnvFiles),
            .. Each("-p", [options.Name]),
            .. Each("--project-directory", [options.ProjectDirectory]),
            "config",
            "--format",
            "json",
        ];
        ProcessStartInfo start = new(CondaPrograms.PathOf(Program), arguments)
        {
            WorkingDirectory = options.WorkingDirectory,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment.Clear();
        foreach (var (name, value) in options.Environment)
            start.Environment[name] = value;
        using var process = Process.Start(start)!;
        var errors = process.StandardError.ReadToEndAsync();
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode == 0 ? (JsonNode.Parse(output), "") : (null, errors.Result.TrimEnd().Split('\n')[^1]);

        static IEnumerable<string> Each(string option, IEnumerable<string?> values) =>
            values.OfType<string>().SelectMany(value => (string[])[option, value]);
    }
}
