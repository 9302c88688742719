using System.Text.Json.Nodes;
using Orchestrator.Dockerfiles.Planning;

namespace Orchestrator.Dockerfiles.Tests;

static class Given
{
    /// <param name="image">The configuration of every image that the file names.</param>
    public static PlanResult Plan(string text, BuildSettings? settings = null, string image = "{}")
    {
        var file = Dockerfile.Parse(text);
        Dictionary<string, JsonObject> images = [];
        while (true)
        {
            var result = BuildPlanner.Plan(file, settings ?? new BuildSettings("amd64"), images);
            if (result is not PlanResult.NeedsImage needed)
                return result;
            images.Add(needed.Name, Assert.IsType<JsonObject>(JsonNode.Parse(image)));
        }
    }

    public static IReadOnlyList<StagePlan> Stages(string text, BuildSettings? settings = null, string image = "{}")
    {
        var result = Plan(text, settings, image);
        Assert.Empty((result as PlanResult.Invalid)?.Problems ?? []);
        return Assert.IsType<PlanResult.Planned>(result).Stages;
    }

    /// <summary>The last step of a stage with these instructions.</summary>
    public static T Step<T>(string instructions) =>
        Assert.IsType<T>(Stages($"FROM base\n{instructions}")[^1].Steps[^1]);

    public static string Problems(string text) =>
        Problem.Format("Dockerfile", Assert.IsType<PlanResult.Invalid>(Plan(text)).Problems);
}
