namespace Orchestrator.Kubernetes.Conformance.Client;

/// <summary>Assertions on the events of a watch.</summary>
public static class Watches
{
    /// <summary>Asserts the very next event.</summary>
    public static async Task<JsonObject> ExpectAsync(
        this ApiWatch watch,
        string type,
        string members = "",
        params object?[] arguments
    )
    {
        var next = await watch.NextAsync();
        Assert.True(next.Type == type, $"expected {type}, got {next.Type} {next.Object.ToJsonString()}");
        return next.Object.Shows(members, arguments);
    }

    /// <summary>Asserts that the very next event has exactly the object that a write returned.</summary>
    public static async Task ExpectAsync(this ApiWatch watch, string type, JsonObject written)
    {
        var seen = await watch.ExpectAsync(type);
        Assert.True(JsonNode.DeepEquals(written, seen), $"wrote {written.ToJsonString()}\nsaw {seen.ToJsonString()}");
    }

    /// <summary>Skips events until one matches.</summary>
    public static async Task<JsonObject> UntilAsync(
        this ApiWatch watch,
        string type,
        string members = "",
        params object?[] arguments
    )
    {
        while (true)
        {
            var next = await watch.NextAsync();
            Assert.False(next.Type is "" or "ERROR", $"the watch ended before {type} {members}: {next.Object}");
            if (next.Type == type && next.Object.Has(members, arguments))
                return next.Object;
        }
    }
}
