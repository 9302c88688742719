using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.Dockerfiles.Syntax;

namespace Orchestrator.Dockerfiles.Planning;

/// <summary>
/// Decides the steps of the stages that the target needs, and each stage's configuration. Other stages are not looked
/// at, so they may use what is not supported.
/// </summary>
public sealed class BuildPlanner
{
    const string DefaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    readonly Dockerfile _file;
    readonly BuildSettings _settings;
    readonly IReadOnlyDictionary<string, JsonObject> _images;
    readonly ExpansionBudget _budget = new();
    readonly StageScope _globals;
    readonly Dictionary<int, StageScope> _scopes = [];
    readonly List<StagePlan> _stages = [];
    readonly List<Problem> _problems = [];
    readonly HashSet<string> _declaredArgs = [];
    PlanResult.NeedsImage? _missing;

    BuildPlanner(Dockerfile file, BuildSettings settings, IReadOnlyDictionary<string, JsonObject> images)
    {
        (_file, _settings, _images) = (file, settings, images);
        _globals = new StageScope(settings, _budget, file.Escape, new ImageConfig([]));
    }

    /// <param name="images">The configuration of each image that an earlier result asked for, by that name.</param>
    public static PlanResult Plan(
        Dockerfile file,
        BuildSettings settings,
        IReadOnlyDictionary<string, JsonObject> images
    ) =>
        file.Problems.Count > 0
            ? new PlanResult.Invalid(file.Problems)
            : new BuildPlanner(file, settings, images).Plan();

    PlanResult Plan()
    {
        var name = _settings.Target.ToLowerInvariant();
        if (_file.Stages.FindLast(stage => name.Length == 0 || stage.Name == name) is not { } target)
        {
            var names = string.Join(", ", _file.Stages.Select(stage => stage.Name).OfType<string>());
            var known = names.Length > 0 ? $"its stages are {names}" : "name one with FROM image AS name";
            return new PlanResult.Invalid([new Problem(0, $"there is no stage {_settings.Target}; {known}")]);
        }

        DeclareGlobals(target);
        if (PlanStage(target) is { } scope)
        {
            foreach (var (label, value) in _settings.Labels.OrderBy(label => label.Key, StringComparer.Ordinal))
                scope.Config.Map("Labels")[label] = value;
        }

        return _missing is not null ? _missing
            : _problems.Count > 0 ? new PlanResult.Invalid([.. _problems.Distinct().OrderBy(problem => problem.Line)])
            : new PlanResult.Planned(_stages, [.. UnusedArgs().Select(arg => $"no ARG uses the build argument {arg}")]);
    }

    void DeclareGlobals(Stage target)
    {
        var (architecture, variables) = (_settings.Architecture, _globals.Variables);
        (string, string)[] platform =
        [
            ("PLATFORM", $"linux/{architecture}"),
            ("OS", "linux"),
            ("OSVERSION", ""),
            ("ARCH", architecture),
            ("VARIANT", ""),
        ];
        foreach (var prefix in (string[])["BUILD", "TARGET"])
        {
            foreach (var (suffix, value) in platform)
                variables[prefix + suffix] = _settings.Args.GetValueOrDefault(prefix + suffix, value);
        }

        variables["TARGETSTAGE"] = target.Name ?? "default";
        foreach (var arg in _file.GlobalArgs)
            Try(arg, () => _globals.DeclareArgs(arg.Arguments, _globals));
    }

    IEnumerable<string> UnusedArgs() =>
        _settings
            .Args.Keys.Except(_declaredArgs)
            .Except(_globals.Variables.Keys)
            .Except(ArgNames(_file.GlobalArgs.Concat(_file.Stages.SelectMany(stage => stage.Instructions))))
            .Where(name => !StageScope.IsProxyArg(name))
            .Order(StringComparer.Ordinal);

    static IEnumerable<string> ArgNames(IEnumerable<Instruction> instructions) =>
        instructions
            .Where(each => each.Keyword == "ARG")
            .SelectMany(arg => arg.Arguments)
            .Select(word => word.Split('=')[0]);

    /// <summary>Null if its base is not known.</summary>
    StageScope? PlanStage(Stage stage)
    {
        if (_scopes.TryGetValue(stage.Index, out var planned))
            return planned;
        (Source Base, StageScope? Scope) start = (new Source.Scratch(), null);
        Try(stage.From, () => start = Start(stage));
        if (start.Scope is not { } scope)
            return null;
        List<Instruction> instructions = [.. TakeTriggers(scope.Config, stage.From.Line), .. stage.Instructions];
        _declaredArgs.UnionWith(ArgNames(instructions));
        ConfigInstructions config = new(scope);
        List<Step> steps = [];
        foreach (var instruction in instructions)
            Try(instruction, () => steps.Add(PlanStep(instruction, stage, scope, config)));
        var from = start.Base is Source.Image image ? $"FROM {image.Name}" : stage.From.Text;
        var name = stage.Name ?? $"stage-{stage.Index}";
        _stages.Add(
            new StagePlan(stage.Index, name, new Step(stage.From.Line, from), start.Base, steps, scope.Config.Document)
        );
        return _scopes[stage.Index] = scope;
    }

    (Source, StageScope?) Start(Stage stage)
    {
        if (
            stage.From.Flag("platform") is { } written
            && _globals.Expand(written) is var platform
            && !_settings.Builds(platform)
        )
            throw new InstructionException(
                $"--platform={platform} is not supported: the node builds for linux/{_settings.Architecture}"
            );
        var name = _globals.Expand(stage.From.Arguments[0]);
        if (name.Length == 0)
            throw new InstructionException(
                $"{stage.From.Arguments[0]} is empty; declare it with ARG before the first FROM and give it a value"
            );
        if (_settings.Contexts.TryGetValue(name, out var image))
            name =
                image.Length > 0
                    ? image
                    : throw new InstructionException(
                        $"the build context {name} is a directory; use FROM scratch and COPY --from={name}"
                    );
        else if (EarlierStage(name, stage) is { } parent)
            return (new Source.Stage(parent.Index), PlanStage(parent)?.Inherit());
        var source = ImageOrScratch(name, stage.From.Line);
        if ((source is Source.Image ? _images.GetValueOrDefault(name) : []) is not { } document)
            return (source, null);
        StageScope scope = new(_settings, _budget, _file.Escape, new ImageConfig(document));
        scope.Config.Document["architecture"] ??= _settings.Architecture;
        scope.Config.Document["os"] ??= "linux";
        foreach (var parts in scope.Config.Texts("Env").Select(entry => entry.Split('=', 2)))
            scope.Variables[parts[0]] = parts.ElementAtOrDefault(1) ?? "";
        if (scope.Variables.TryAdd("PATH", DefaultPath))
            scope.Config.SetVariable("PATH", DefaultPath);
        return (source, scope);
    }

    /// <summary>The base's ONBUILD instructions run first, and are not passed on.</summary>
    List<Instruction> TakeTriggers(ImageConfig config, int line)
    {
        List<Problem> problems = [];
        var triggers = config
            .Texts("OnBuild")
            .SelectMany(text => new DockerfileReader(text, problems).ReadAll())
            .ToList();
        config.Set("OnBuild", null);
        if (triggers.RemoveAll(trigger => trigger.Keyword is "FROM" or "ONBUILD") > 0)
            problems.Add(new Problem(line, "FROM and ONBUILD are not allowed"));
        _problems.AddRange(
            problems.Select(problem => new Problem(line, $"ONBUILD of the base image: {problem.Message}"))
        );
        return [.. triggers.Select(trigger => trigger with { Line = line, Text = $"ONBUILD {trigger.Text}" })];
    }

    Step PlanStep(Instruction instruction, Stage stage, StageScope scope, ConfigInstructions config)
    {
        switch (instruction.Keyword)
        {
            case "RUN":
                return new RunInstruction(scope, name => SourceOf(name, stage, instruction.Line)).Plan(instruction);
            case "COPY" or "ADD":
                return new CopyInstruction(scope, name => SourceOf(name, stage, instruction.Line)).Plan(instruction);
            case "WORKDIR":
                var directory = scope.Resolve(scope.Expand(instruction.Arguments[0]));
                scope.Config.Set("WorkingDir", "/" + directory);
                return new WorkdirStep(instruction.Line, instruction.Text, directory, scope.Config.Text("User"));
            case "ARG":
                scope.DeclareArgs(instruction.Arguments, _globals);
                break;
            default:
                config.Apply(instruction);
                break;
        }

        return new Step(instruction.Line, instruction.Text);
    }

    Source SourceOf(string name, Stage user, int line)
    {
        if (_settings.Contexts.TryGetValue(name, out var image))
            return image.Length > 0 ? ImageOrScratch(image, line) : new Source.Context(name);
        var isIndex = int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var index);
        var stage = isIndex ? _file.Stages.Take(user.Index).ElementAtOrDefault(index) : EarlierStage(name, user);
        if (stage is not null)
        {
            PlanStage(stage);
            return new Source.Stage(stage.Index);
        }

        return isIndex || name.Length == 0 || _file.Stages.Exists(each => IsNamed(each, name))
            ? throw new InstructionException($"from={name} does not name a stage before this one")
            : ImageOrScratch(name, line);
    }

    Source ImageOrScratch(string name, int line)
    {
        if (name == "scratch")
            return new Source.Scratch();
        if (!_images.ContainsKey(name) && _problems.Count == 0)
            _missing ??= new PlanResult.NeedsImage(name, line);
        return new Source.Image(name);
    }

    Stage? EarlierStage(string name, Stage user) =>
        _file.Stages.Take(user.Index).LastOrDefault(stage => IsNamed(stage, name));

    static bool IsNamed(Stage stage, string name) => name.Equals(stage.Name, StringComparison.OrdinalIgnoreCase);

    void Try(Instruction instruction, Action plan)
    {
        try
        {
            if (!_budget.IsExhausted)
                plan();
        }
        catch (InstructionException invalid)
        {
            _problems.Add(new Problem(instruction.Line, invalid.Message));
        }
    }
}
