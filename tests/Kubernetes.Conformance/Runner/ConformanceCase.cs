using System.Reflection;
using Orchestrator.Kubernetes.Conformance.Targets;
using Orchestrator.Testing;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Orchestrator.Kubernetes.Conformance.Runner;

/// <summary>One row of one test against one cluster.</summary>
public sealed class ConformanceCase : XunitTestCase
{
    int _row;

    [Obsolete("For the deserializer only")]
    public ConformanceCase() { }

    public ConformanceCase(IMessageSink sink, ITestMethod method, int row, bool onReference)
        : base(sink, TestMethodDisplay.ClassAndMethod, TestMethodDisplayOptions.None, method) =>
        (_row, OnReference) = (row, onReference);

    public bool OnReference { get; private set; }

    public ApiTestAttribute Test => Method.ToRuntimeMethod().GetCustomAttribute<ApiTestAttribute>()!; // it was discovered by that

    public IReadOnlyList<string> Behaviours => [.. Test.Behaviours, .. Row?.Behaviours ?? []];

    RowAttribute? Row => Method.ToRuntimeMethod().GetCustomAttributes<RowAttribute>().ElementAtOrDefault(_row);

    protected override void Initialize()
    {
        base.Initialize();
        Traits["Cluster"] = [OnReference ? "reference" : "tested"];
        Traits["Needs"] = [Test is NodeTestAttribute ? "nodes" : "api"];
    }

    protected override string GetDisplayName(IAttributeInfo factAttribute, string displayName) =>
        displayName
        + (Row is { } row ? $"({(row.Behaviours is [var first, ..] ? first : row.Arguments[0])})" : "")
        + (OnReference ? " on the reference" : "");

    protected override string GetUniqueID() => $"{base.GetUniqueID()}-{_row}-{OnReference}";

    protected override string? GetSkipReason(IAttributeInfo factAttribute) =>
        (Test.Program is { } program ? CondaPrograms.SkipReason(program) : null)
        ?? (
            OnReference ? CondaPrograms.SkipReason(ReferenceApiServer.Program)
            : Target.Kubeconfig is null
                ? Behaviours.Select(KnownGaps.Reasons.GetValueOrDefault).FirstOrDefault(each => each is not null)
            : null
        );

    public override async Task<RunSummary> RunAsync(
        IMessageSink diagnosticMessageSink,
        IMessageBus messageBus,
        object[] constructorArguments,
        ExceptionAggregator aggregator,
        CancellationTokenSource cancellationTokenSource
    )
    {
        Target.Select(OnReference);
        var summary = await new XunitTestCaseRunner(
            this,
            DisplayName,
            SkipReason,
            constructorArguments,
            Method.ToRuntimeMethod().ResolveMethodArguments([.. Row?.Arguments ?? []]),
            messageBus,
            aggregator,
            cancellationTokenSource
        ).RunAsync();
        foreach (var behaviour in Behaviours)
            Results.Record(behaviour, OnReference, passed: summary is { Failed: 0, Skipped: 0 });
        return summary;
    }

    public override void Serialize(IXunitSerializationInfo data)
    {
        base.Serialize(data);
        data.AddValue(nameof(Row), _row);
        data.AddValue(nameof(OnReference), OnReference);
    }

    public override void Deserialize(IXunitSerializationInfo data)
    {
        (_row, OnReference) = (data.GetValue<int>(nameof(Row)), data.GetValue<bool>(nameof(OnReference)));
        base.Deserialize(data);
    }
}

/// <summary>Makes a case of each row, and a second for the reference cluster if the test can run there.</summary>
public sealed class CaseDiscoverer(IMessageSink sink) : IXunitTestCaseDiscoverer
{
    public IEnumerable<IXunitTestCase> Discover(
        ITestFrameworkDiscoveryOptions discoveryOptions,
        ITestMethod testMethod,
        IAttributeInfo factAttribute
    )
    {
        var method = testMethod.Method.ToRuntimeMethod();
        bool[] clusters =
            (method.IsDefined(typeof(NodeTestAttribute)) && !ReferenceCluster.HasNodes) || Target.Kubeconfig is not null
                ? [false]
                : [false, true];
        return from row in Enumerable.Range(0, Math.Max(1, method.GetCustomAttributes<RowAttribute>().Count()))
            from onReference in clusters
            select new ConformanceCase(sink, InOwnCollection(testMethod), row, onReference);
    }

    // xunit runs only collections in parallel.
    static TestMethod InOwnCollection(ITestMethod method)
    {
        var collection = new TestCollection(method.TestClass.TestCollection.TestAssembly, null, $"{Guid.NewGuid()}");
        return new TestMethod(new TestClass(collection, method.TestClass.Class), method.Method);
    }
}
