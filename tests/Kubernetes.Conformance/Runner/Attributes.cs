using Xunit.Sdk;

namespace Orchestrator.Kubernetes.Conformance.Runner;

/// <summary>
/// A test that needs no node, so it also runs against a reference without nodes. It names the behaviours that it
/// covers by their <c>testname</c>; where that is ambiguous, <c>" | "</c> and a part of the <c>codename</c> follow.
/// </summary>
[XunitTestCaseDiscoverer("Orchestrator.Kubernetes.Conformance.Runner.CaseDiscoverer", "Kubernetes.Conformance")]
[AttributeUsage(AttributeTargets.Method)]
public class ApiTestAttribute(params string[] behaviours) : FactAttribute
{
    public IReadOnlyList<string> Behaviours => behaviours;

    /// <summary>It would disturb other tests, so it runs alone after them.</summary>
    public bool Serial { get; set; }

    /// <summary>A program from conda-forge, without which it is skipped.</summary>
    public string? Program { get; set; }
}

/// <summary>A test that needs nodes.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class NodeTestAttribute(params string[] behaviours) : ApiTestAttribute(behaviours);

/// <summary>One row of a table: the behaviours that it covers, and the test's arguments.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
public sealed class RowAttribute(string[] behaviours, params object[] arguments) : Attribute
{
    public IReadOnlyList<string> Behaviours => behaviours;

    public IReadOnlyList<object> Arguments => arguments;
}
