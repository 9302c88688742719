using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Deploy;
using Orchestrator.Model.Meta;

namespace Orchestrator.Compose.Tests;

/// <summary>Converts as <c>orch deploy</c> does, for the tests of what runs beside the site.</summary>
static class Releases
{
    public static readonly DeploySettings Site = new()
    {
        Hosts = ["shop.example"],
        Issuer = "acme",
        Service = "web",
    };

    /// <param name="services">Beside web, which is built as the image shop. The first is on line 3.</param>
    /// <param name="image">What is known of each service's image.</param>
    public static TestProject.Result Convert(
        string services,
        IEnumerable<Resource>? live = null,
        ImageSettings? image = null
    )
    {
        using TestProject files = new(
            $"services:\n  web: {{build: ., image: shop}}\n  {services}\n-- Dockerfile --\nFROM base\nEXPOSE 3000\n"
        );
        var project = files.Load();
        ConversionTarget target = new("shop")
        {
            Cluster = Deployed.Remote with { Live = [.. live ?? []] },
            ImageSettings = project
                .Selected.Where(name => image is not null && name != "web")
                .ToDictionary(name => name, _ => image!),
        };
        return new(project, ReleaseConverter.Convert(project, target, new(Site, "shop")));
    }

    public static T One<T>(this TestProject.Result result, string name)
        where T : Resource
    {
        Assert.Empty(result.Errors);
        return result.Converted.Objects.Select(each => each.Resource).OfType<T>().Single(each => each.Name == name);
    }

    public static List<Resource> Live(this TestProject.Result result) => [.. Deployed.After(result).Live];

    /// <summary>The objects after a rollback to <paramref name="release"/>.</summary>
    public static List<Resource> GoBack(TestProject.Result release, IReadOnlyList<Resource> live)
    {
        Syntax.Diagnostics problems = new();
        var objects = ReleaseConverter.Again(Release.Of(Site, release.Live()), "shop", live, problems);
        Assert.Empty(problems.Errors);
        return (release with { Converted = release.Converted with { Objects = objects } }).Live();
    }
}
