using System.CommandLine;
using System.Text.Json.Nodes;
using Grpc.Core;
using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Cli.Connection;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Deploy;
using Orchestrator.Compose.Loading;
using Orchestrator.Contracts;
using Orchestrator.Manifests.Text;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;

namespace Orchestrator.Cli.Commands.Applications.Deploy;

/// <summary><c>orch deploy</c>: finds the application and its settings, and starts what the flags ask for.</summary>
sealed class DeployCommand(ComposeOptions options)
{
    static readonly TimeSpan DefaultTtl = TimeSpan.FromDays(3);

    readonly DeployFlags _flags = new();
    readonly Option<bool> _rollback = new("--rollback")
    {
        Description = "go back to the release before; nothing is built, and volumes keep their data",
    };
    readonly Option<string> _preview = new("--preview")
    {
        Description = "deploy a copy of this name, with its own host and empty volumes",
    };
    readonly Option<string> _ttl = new("--ttl")
    {
        Description = "with --preview: remove it so long after each deploy; 3d by default",
    };
    readonly Option<bool> _remove = new("--remove") { Description = "with --preview: remove it now" };
    readonly Option<bool> _dryRun = DryRun.Option("build and change nothing, and list the objects");
    readonly Option<string> _output = new Option<string>("--output", "-o")
    {
        Description = "with --dry-run: yaml prints the manifests",
    }.AcceptOnlyFromAmong("yaml");

    public static Command Create(SharedOptions shared)
    {
        ComposeOptions options = new(shared);
        DeployCommand deploy = new(options);
        Command command = new(
            "deploy",
            "Build this folder and serve it at an HTTPS address. The old release serves until the new one works."
        );
        foreach (
            var option in deploy._flags.All.Concat([
                deploy._rollback,
                deploy._preview,
                deploy._ttl,
                deploy._remove,
                deploy._dryRun,
                deploy._output,
            ])
        )
            command.Options.Add(option);
        options.AddTo(command);
        command.SetAction(deploy.RunAsync);
        return command;
    }

    async Task<int> RunAsync(ParseResult parsed, CancellationToken token)
    {
        CheckCombination(parsed);
        var (output, preview) = (Console.Out, parsed.GetValue(_preview));
        Console.SetOut(Console.Error); // standard output has only the address, or the manifests
        var named = DeploySource.Load(options, parsed);
        if (
            named is { Name: null, Defined: null, Diagnostics.Errors: [{ Place.Line: 0 } only] }
            && only.Message.StartsWith("no compose.yaml", StringComparison.Ordinal)
        )
            throw new CliException(
                "this folder has neither a Dockerfile nor a Compose file; run this in the application's folder, or name it with -p"
            );
        using var application = options.Connect(parsed, named);
        // The application's connection is disposed of above.
        var objects = preview is null
            ? application
            : new ProjectObjects(
                application.Cluster,
                application.Project,
                PreviewNames.NamespaceOf(application.Namespace, preview)
            );
        if (parsed.GetValue(_remove))
            return await RemoveAsync(application, preview ?? "", token);
        var (isOnline, state, production) = await StatesAsync(application, objects, parsed.GetValue(_dryRun), token);
        if (parsed.GetValue(_rollback))
            return await new DeployRun(options, objects, named, state, output).RollBackAsync(token);
        var (project, stored) = DeploySource.Load(options, parsed, (state ?? production)?.Settings ?? new());
        var settings = _flags.Over(stored, parsed, preview is not null);
        if (settings is { Hosts.Count: 0, PreviewHost: { } own } && state is null && production is null)
            settings = settings with { Hosts = [own] };
        if (project.Name != named.Name)
            throw new CliException(
                $"the files of the last deploy ({string.Join(", ", settings.Files)}) name another project; name the files with -f"
            );
        if (isOnline && state is null && production is null && settings.Hosts.Count == 0)
            await NoteOtherApplicationsAsync(application, token);
        settings = await DeployIssuer.ChooseAsync(
            isOnline ? application : null,
            settings,
            _flags.Issuer(parsed),
            token
        );
        DeployTarget target = new(settings, application.Namespace, preview);
        if (project.Diagnostics.HasErrors)
            return options.Report(project) ? 0 : 1;
        if (parsed.GetValue(_dryRun))
            return await PrintAsync(
                objects,
                project,
                target,
                isOnline,
                parsed.GetValue(_output) is null ? null : output,
                token
            );
        if (preview is not null)
            await ExtendPreviewAsync(application, objects, project, target, parsed, token);
        return await new DeployRun(options, objects, project, state, output).DeployAsync(target, token);
    }

    void CheckCombination(ParseResult parsed)
    {
        bool Has(Option option) => parsed.GetResult(option) is { Implicit: false };
        if (!Has(_preview) && Array.Find<Option>([_ttl, _remove, _flags.AllowInternet], Has) is { } stray)
            throw new CliException($"{stray.Name} needs --preview NAME");
        if (Has(_output) && !parsed.GetValue(_dryRun))
            throw new CliException("-o needs --dry-run");
        foreach (var action in ((Option[])[_rollback, _remove]).Where(Has))
        {
            if (
                _flags
                    .All.Concat([_ttl, _dryRun, _rollback, _remove])
                    .FirstOrDefault(other => other != action && Has(other)) is
                { } other
            )
                throw new CliException($"{action.Name} can't be combined with {other.Name}");
        }
    }

    static async Task<(bool IsOnline, DeployState? Own, DeployState? Production)> StatesAsync(
        ProjectObjects application,
        ProjectObjects objects,
        bool isDryRun,
        CancellationToken token
    )
    {
        try
        {
            var production = await DeployState.ReadAsync(application, token);
            return objects == application ? (true, production, null) : (true, await PreviewStateAsync(), production);
        }
        catch (NoServerException) when (isDryRun)
        {
            await Console.Error.WriteLineAsync(
                "note: no cluster responds, so the settings of earlier deploys do not apply"
            );
            return (false, null, null);
        }

        async Task<DeployState?> PreviewStateAsync()
        {
            try
            {
                return await DeployState.ReadAsync(objects, token);
            }
            catch (RpcException denied) when (denied.StatusCode == StatusCode.PermissionDenied)
            {
                return null; // its namespace brings the rights
            }
        }
    }

    /// <summary>A CI job's checkout often has another name than the folder of the first deploy.</summary>
    static async Task NoteOtherApplicationsAsync(ProjectObjects application, CancellationToken token)
    {
        var maps = await new Query(application.Namespace, ComposeNames.ProjectLabel).FindAsync(
            application.Cluster,
            new(KnownKinds.Of(ConfigMap.KindName), null),
            token
        );
        foreach (
            var name in maps.Select(each => each.Metadata.Labels[ComposeNames.ProjectLabel])
                .Where(name => maps.Any(each => each.Name == ComposeNames.DeployStateOf(name)))
                .Distinct()
        )
            await Console.Error.WriteLineAsync(
                $"note: this folder is the project {application.Project}; for the application {name} of namespace {application.Namespace}, add -p {name}"
            );
    }

    async Task<int> PrintAsync(
        ProjectObjects objects,
        Project project,
        DeployTarget target,
        bool isOnline,
        TextWriter? yaml,
        CancellationToken token
    )
    {
        var converted = ReleaseConverter.Convert(project, new(objects.Namespace), target);
        if (!options.Report(project))
            return 1;
        JsonObject?[] first =
        [
            objects.CreatesNamespace || target.Preview is not null
                ? ProjectObjects.NamespaceManifest(objects.Project, objects.Namespace).Written
                : null,
            await DeployIssuer.MissingAsync(isOnline ? objects : null, objects.Namespace, target.Settings, token),
        ];
        var documents = first.OfType<JsonObject>().Concat(converted.Objects.Select(each => each.Written)).ToList();
        if (yaml is null)
            documents.ForEach(each =>
                Console.WriteLine($"{$"{each["kind"]}".ToLowerInvariant()}/{each["metadata"]?["name"]} (dry run)")
            );
        else
            await yaml.WriteAsync(string.Join("---\n", documents.Select(YamlWriter.Write)));
        return 0;
    }

    async Task ExtendPreviewAsync(
        ProjectObjects application,
        ProjectObjects objects,
        Project project,
        DeployTarget target,
        ParseResult parsed,
        CancellationToken token
    )
    {
        var ttl = parsed.GetValue(_ttl);
        SetPreviewRequest request = new()
        {
            Name = target.Preview,
            TtlSeconds = (long)(ttl is null ? DefaultTtl : Spans.Read(ttl)).TotalSeconds,
            KeepTtl = ttl is null,
        };
        if (parsed.GetValue(_flags.AllowInternet) is { } allows)
            request.AllowInternet = allows;
        // Only for its errors, which must leave no namespace behind.
        ReleaseConverter.Convert(project, new(objects.Namespace) { Cluster = new([], [], false) }, target);
        if (project.Diagnostics.HasErrors && !options.Report(project))
            throw new CliException("the preview was not deployed");
        if (
            application.CreatesNamespace
            && await application.FindAsync(new(Namespace.KindName, "", application.Namespace), token) is null
        )
            await application.ApplyAsync([], token);
        var reply = await SetPreviewAsync(application, request, token);
        if (!reply.EnforcesIsolation)
            throw new CliException("a preview is isolated only once all servers are upgraded, so it was not deployed");
        await Console.Error.WriteLineAsync(
            $"preview {target.Preview} is in namespace {objects.Namespace}, and is removed in {Model.Tables.Durations.Text(TimeSpan.FromSeconds(reply.TtlSeconds))}"
        );
    }

    static async Task<int> RemoveAsync(ProjectObjects application, string preview, CancellationToken token)
    {
        var reply = await SetPreviewAsync(application, new() { Name = preview, Delete = true }, token);
        await Console.Error.WriteLineAsync(
            reply.Existed
                ? $"preview {preview} is being removed, with its volumes"
                : $"{application.Namespace} has no preview {preview}"
        );
        return 0;
    }

    static async Task<SetPreviewReply> SetPreviewAsync(
        ProjectObjects application,
        SetPreviewRequest request,
        CancellationToken token
    )
    {
        request.Namespace = application.Namespace;
        try
        {
            return await application.Cluster.AskAccessAsync(client =>
                client.SetPreviewAsync(request, cancellationToken: token).ResponseAsync
            );
        }
        catch (RpcException old) when (old.StatusCode == StatusCode.Unimplemented)
        {
            throw new CliException("this server's version has no previews; upgrade it");
        }
    }
}
