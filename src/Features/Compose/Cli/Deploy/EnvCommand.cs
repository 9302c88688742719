using System.CommandLine;
using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output;
using Orchestrator.Compose.Deploy;
using Orchestrator.Compose.Loading;
using Orchestrator.Manifests.Files;

namespace Orchestrator.Cli.Commands.Applications.Deploy;

/// <summary><c>orch env</c>: an application's variables. Each change is a release with the same images.</summary>
sealed class EnvCommand(ComposeOptions options)
{
    readonly Option<string> _in = new("--in")
    {
        Description = "only in the variables of this env file, as `orch env list` names it",
    };
    readonly Option<string[]> _allow = Consent.Option();

    public static Command Create(SharedOptions shared)
    {
        var options = ComposeOptions.ForApplication(shared);
        EnvCommand env = new(options);
        Command command = new("env", "List and change the variables of a deployed application.")
        {
            env.List(),
            env.Get(),
            env.Set(),
            env.Unset(),
            env.Import(),
        };
        options.AddTo(command);
        return command;
    }

    Command List()
    {
        Command command = new("list", "List the variables, without their values.");
        command.Aliases.Add("ls");
        command.SetAction(
            async (parsed, token) =>
            {
                var variables = await ReadAsync(parsed, token);
                var rows = variables
                    .All.GroupBy(each => each.Name, each => each.File)
                    .Select(same => (string[])[same.Key, string.Join(", ", same)])
                    .OrderBy(row => row[0], StringComparer.Ordinal)
                    .Concat(variables.SecretFiles.Keys.Select(path => (string[])[path, "(secret file)"]));
                Console.Write(
                    TextTable.Text(["NAME", "IN"], [.. rows.Select(row => Array.ConvertAll(row, TerminalText.Line))])
                );
            }
        );
        return command;
    }

    Command Get()
    {
        Argument<string> name = new("name") { Description = "a variable" };
        Command command = new("get", "Print a variable's value.") { name, _in };
        command.SetAction(
            async (parsed, token) =>
            {
                var (wanted, file) = (parsed.GetRequiredValue(name), parsed.GetValue(_in));
                var found = (await ReadAsync(parsed, token))
                    .All.Where(each => each.Name == wanted && each.File == (file ?? each.File))
                    .DistinctBy(each => each.Value)
                    .ToList();
                Console.WriteLine(
                    found switch
                    {
                        [var only] => only.Value,
                        [] => throw new CliException($"there is no variable {wanted}; see `orch env list`"),
                        _ => throw new CliException(
                            $"{wanted} differs between {string.Join(" and ", found.Select(each => each.File))}; choose one with --in"
                        ),
                    }
                );
            }
        );
        return command;
    }

    Command Set()
    {
        Argument<string[]> pairs = new("NAME=VALUE")
        {
            Description = "one NAME alone takes its value from standard input",
            Arity = ArgumentArity.OneOrMore,
        };
        Command command = new("set", "Set variables, as a new release.") { pairs, _in, _allow };
        command.SetAction(
            async (parsed, token) =>
            {
                var words = parsed.GetRequiredValue(pairs);
                Dictionary<string, string> values = [];
                foreach (var (index, parts) in words.Select(word => word.Split('=', 2)).Index())
                {
                    // The word is not quoted, because it may be a part of a password.
                    if (!ApplicationVariables.IsName(parts[0]) || (parts.Length == 1 && words.Length > 1))
                        throw new CliException(
                            $"argument {index + 1}: expected NAME=VALUE, with letters, digits, _, . or - in the name"
                        );
                    values[parts[0]] = parts is [_, var value] ? value : await ReadInputAsync(parts[0], token);
                }

                return await ChangeAsync(parsed, "set", (all, file) => SetAll(all, values, file), token);
            }
        );
        return command;
    }

    Command Unset()
    {
        Argument<string[]> names = new("name") { Description = "variables", Arity = ArgumentArity.OneOrMore };
        Command command = new("unset", "Remove variables, as a new release.") { names, _in, _allow };
        command.SetAction(
            (parsed, token) =>
                ChangeAsync(
                    parsed,
                    "unset",
                    (variables, file) =>
                        parsed
                            .GetRequiredValue(names)
                            .Distinct()
                            .Aggregate(variables, (all, name) =>
                                all.Unset(name, file) is var less && all.ChangesTo(less).Any()
                                    ? less
                                    : throw new CliException($"there is no variable {name}; see `orch env list`")
                            ),
                    token
                )
        );
        return command;
    }

    Command Import()
    {
        Argument<string> path = new("file")
        {
            Description = "an env file, or the file of one of the Compose file's secrets",
        };
        Command command = new("import", "Set the variables of a file, as a new release. Others stay.")
        {
            path,
            _in,
            _allow,
        };
        command.SetAction(
            async (parsed, token) =>
            {
                var local = parsed.GetRequiredValue(path);
                var content = new LocalFiles().Read(local, ApplicationVariables.MaxFileBytes)
                    ?? throw new CliException($"{local} is larger than {ApplicationVariables.MaxFileBytes:N0} bytes");
                var name = SlashPath.FromLocal(Path.GetRelativePath(".", local));
                return await ChangeAsync(
                    parsed,
                    "set",
                    (all, file) =>
                        all.SecretFiles.ContainsKey(file ?? name)
                            ? all with
                            {
                                SecretFiles = all.SecretFiles.SetItem(file ?? name, Convert.ToBase64String(content)),
                            }
                            : SetAll(
                                all,
                                Parse(local, content, all),
                                file ?? (all.Files.ContainsKey(name) ? name : null)
                            ),
                    token
                );
            }
        );
        return command;
    }

    static async Task<string> ReadInputAsync(string name, CancellationToken token) =>
        (await Console.In.ReadToEndAsync(token)).TrimEnd('\r', '\n') is [_, ..] value
            ? value
            : throw new CliException($"standard input is empty; write {name}= for an empty value");

    static ApplicationVariables SetAll(
        ApplicationVariables variables,
        Dictionary<string, string> values,
        string? file
    ) =>
        values.FirstOrDefault(each => each.Value.Contains('\0', StringComparison.Ordinal)).Key is { } binary
            ? throw new CliException($"{binary} has a NUL character, which no variable can hold")
            : values.Aggregate(variables, (all, each) => all.Set(each.Key, each.Value, file));

    Dictionary<string, string> Parse(string path, byte[] content, ApplicationVariables known)
    {
        Project read = new() { Diagnostics = new() };
        var values = known.Parse(path, content, read.Diagnostics);
        return options.Report(read) ? values : throw new CliException("nothing was imported");
    }

    async Task<ApplicationVariables> ReadAsync(ParseResult parsed, CancellationToken token)
    {
        using var objects = options.Connect(parsed, options.Load(parsed));
        return (await (await ReleaseStore.OpenAsync(objects, token)).ServingAsync(token)).Variables;
    }

    Task<int> ChangeAsync(
        ParseResult parsed,
        string verb,
        Func<ApplicationVariables, string?, ApplicationVariables> change,
        CancellationToken token
    ) =>
        ReleaseChange.RunAsync(
            options,
            parsed,
            Consent.Of(parsed.GetValue(_allow)) with
            {
                ChangesVariables = true,
            },
            (objects, last) =>
            {
                var (file, before) = (parsed.GetValue(_in), last.Variables);
                if (
                    file is not null
                    && file != before.Main
                    && !before.Files.ContainsKey(file)
                    && !before.SecretFiles.ContainsKey(file)
                )
                    throw new CliException($"the application has no env file {file}; see `orch env list`");
                var after = change(before, file);
                var names = before.ChangesTo(after).Select(each => each.Name).ToList();
                var request = ReleaseRequest.Of(objects, last, after);
                foreach (var name in names.Intersect(ServiceVariables.OfBuilds(request.Project)))
                    Console.Error.WriteLine(
                        $"warning: {name} goes into an image, which changes with the next `orch deploy`"
                    );
                foreach (
                    var name in names.Where(name =>
                        after.All.Any(each => each.Name == name) && !ServiceVariables.IsUsed(request.Project, name)
                    )
                )
                    Console.Error.WriteLine(
                        $"note: no service gets {name} yet; name it in the Compose file, as {name}: ${{{name}}}"
                    );
                return Task.FromResult(
                    new ReleaseChange(
                        request,
                        names.Count == 0 ? verb : $"{verb} {string.Join(", ", names)}",
                        last.Summary
                    )
                );
            },
            token
        );
}
