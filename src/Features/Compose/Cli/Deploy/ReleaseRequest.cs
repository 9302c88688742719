using Orchestrator.Cli.Commands.Applications.Compose;
using Orchestrator.Cli.Commands.Applications.Images;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Deploy;
using Orchestrator.Compose.Loading;

namespace Orchestrator.Cli.Commands.Applications.Deploy;

/// <summary>What a new release is made from: a folder, or the source that an earlier release has stored.</summary>
sealed record ReleaseRequest(Project Project, ReleaseSource Source, DeployTarget Target, VariableImport Import)
{
    /// <summary>Null without a folder.</summary>
    public OmittedFiles? Omitted { get; init; }

    /// <summary>Null to build the images.</summary>
    public StoredImages? Images { get; init; }

    /// <summary>The command line names the service behind the hosts.</summary>
    public bool ChoosesService { get; init; }

    /// <summary>The service behind the hosts so far.</summary>
    public string? LastRouted { get; init; }

    /// <summary>The same files and images again, with other variables or settings, or as a one-off container.</summary>
    public static ReleaseRequest Of(
        ProjectObjects objects,
        Release release,
        ApplicationVariables? variables = null,
        OneOff? oneOff = null
    )
    {
        var source = release.Source ?? throw new ArgumentException("it has no source", nameof(release));
        VariableImport import = new(variables ?? release.Variables);
        DeployTarget target = new(release.Settings, release.Application ?? objects.Namespace, release.Preview);
        return new(source.Load(objects.Project, import, oneOff), source, target, import)
        {
            LastRouted = release.Summary?.RoutedService,
            Images = (service, _) =>
                Task.FromResult(
                    oneOff is not null ? release.Images.GetValueOrDefault(oneOff.Service)
                    // A variable may have chosen another image.
                    : release.Images.GetValueOrDefault(service.Name) is { } image && image.Name == service.Image ? image
                    : null
                ),
        };
    }

    public ConvertedProject Convert(Project project, ConversionTarget conversion) =>
        ReleaseConverter.Convert(project, conversion, Target, LastRouted);

    /// <param name="hasHome">Whether <c>compose up</c> has left data in the folder, on a node. It stays there.</param>
    public ProjectUp Up(ComposeOptions options, ProjectObjects objects, bool hasHome) =>
        // Otherwise files are copied, since editing the folder must not change production.
        new(options, objects, Project, new() { CopyFiles = !hasHome, IsQuiet = true })
        {
            Converter = Convert,
            Stored = Images is null ? null : (Images, Source.Home),
            PrivateFiles = Import.Paths,
        };
}
