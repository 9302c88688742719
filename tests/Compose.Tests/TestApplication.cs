using Orchestrator.Cli.Commands;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Deploy;
using Orchestrator.Compose.Files;
using Orchestrator.Compose.Loading;

namespace Orchestrator.Compose.Tests;

/// <summary>A release as <c>orch deploy</c> makes it from a folder, which is gone afterwards.</summary>
sealed record TestApplication(TestProject.Result Result, Release Release, VariableImport Import)
{
    public static readonly DeploySettings Site = new() { Hosts = ["shop.example"], Issuer = "acme" };

    /// <param name="archive">See <see cref="TestProject"/>.</param>
    public static TestApplication Of(
        string archive,
        TestApplication? last = null,
        DeploySettings? settings = null,
        bool replaces = false,
        string? preview = null,
        params (string Name, string Value)[] shell
    )
    {
        using TestProject files = new(archive);
        FolderSnapshot snapshot = new();
        VariableImport import = new(last?.Release.Variables ?? new())
        {
            Folder = new LocalFiles(),
            Replaces = replaces,
            Suffix = preview is null ? "" : ".preview",
        };
        ProjectOptions options = new(files.Directory, shell.ToDictionary()) { Import = import, SkipsOverride = true };
        var project = ProjectLoader.Load(options, snapshot.Record(new LocalFiles()));
        return Convert(
            project,
            import,
            ReleaseSource.Of(options, snapshot),
            new(settings ?? Site, "shop", preview),
            last
        );
    }

    /// <summary>The same source with other variables.</summary>
    public TestApplication With(ApplicationVariables variables)
    {
        VariableImport import = new(variables);
        return Convert(
            Release.Source!.Load("shop", import),
            import,
            Release.Source,
            new(Release.Settings, "shop"),
            this
        );
    }

    public string? Variable(string service, string name)
    {
        Assert.Empty(Result.Errors);
        return Release.Environments()[service].GetValueOrDefault(name).Value;
    }

    /// <summary>The consent that each risk needs, with spaces between.</summary>
    public string RisksAfter(TestApplication? last, bool isRollback = false)
    {
        Assert.Empty(Result.Errors);
        ReleasePlan plan = new(last?.Release, Release) { IsUnasked = Import.Unasked.Contains, IsRollback = isRollback };
        return string.Join(' ', plan.Risks().Select(each => each.Consent));
    }

    static TestApplication Convert(
        Project project,
        VariableImport import,
        ReleaseSource source,
        DeployTarget target,
        TestApplication? last
    )
    {
        ConversionTarget conversion = new("shop")
        {
            Cluster = last is null ? Deployed.Remote : Deployed.After(last.Result),
            ImageSettings = new Dictionary<string, ImageSettings>(),
        };
        var converted = ReleaseConverter.Convert(project, conversion, target, last?.Result.Converted.RoutedService);
        var release = Release.Of(target.Settings, converted.Objects) with
        {
            Source = source,
            Variables = import.Result,
            Uses = ServiceVariables.Of(project),
            Preview = target.Preview,
        };
        return new(new(project, converted), release, import);
    }
}
