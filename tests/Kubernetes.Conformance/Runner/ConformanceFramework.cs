using System.Reflection;
using Orchestrator.Kubernetes.Conformance.Targets;
using Xunit.Abstractions;
using Xunit.Sdk;

[assembly: TestFramework("Orchestrator.Kubernetes.Conformance.Runner.ConformanceFramework", "Kubernetes.Conformance")]

namespace Orchestrator.Kubernetes.Conformance.Runner;

/// <summary>For each cluster: many tests at once, then the serial ones, then its teardown. Plain facts run last.</summary>
public sealed class ConformanceFramework(IMessageSink sink) : XunitTestFramework(sink)
{
    /// <summary>Most of a test is waiting.</summary>
    const int TestsAtOnce = 16;

    protected override ITestFrameworkExecutor CreateExecutor(AssemblyName assemblyName) =>
        new Executor(assemblyName, SourceInformationProvider, DiagnosticMessageSink);

    sealed class Executor(AssemblyName name, ISourceInformationProvider sources, IMessageSink diagnostics)
        : XunitTestFrameworkExecutor(name, sources, diagnostics)
    {
        protected override async void RunTestCases(
            IEnumerable<IXunitTestCase> testCases,
            IMessageSink executionMessageSink,
            ITestFrameworkExecutionOptions executionOptions
        )
        {
            using var runner = new PhasedRunner(
                TestAssembly,
                testCases,
                DiagnosticMessageSink,
                executionMessageSink,
                executionOptions
            );
            await runner.RunAsync();
        }
    }

    sealed class PhasedRunner(
        ITestAssembly assembly,
        IEnumerable<IXunitTestCase> cases,
        IMessageSink diagnostics,
        IMessageSink messages,
        ITestFrameworkExecutionOptions options
    ) : XunitTestAssemblyRunner(assembly, cases, diagnostics, messages, options)
    {
        protected override async Task<RunSummary> RunTestCollectionsAsync(
            IMessageBus messageBus,
            CancellationTokenSource cancellationTokenSource
        )
        {
            var (total, teardown) = (new RunSummary(), new ExceptionAggregator());
            foreach (
                var cluster in TestCases
                    .OfType<ConformanceCase>()
                    .GroupBy(each => each.OnReference)
                    .OrderBy(each => each.Key)
            )
            {
                // The slow ones start first, so that none is left to run alone.
                await RunAllAsync(
                    cluster.Where(each => !each.Test.Serial).OrderBy(each => !each.Traits.ContainsKey("Duration")),
                    TestsAtOnce
                );
                await RunAllAsync(cluster.Where(each => each.Test.Serial), 1);
                await teardown.RunAsync(() => Target.StopAsync(cluster.Key));
            }

            await RunAllAsync(TestCases.Where(each => each is not ConformanceCase), 1);
            if (teardown.HasExceptions)
                messageBus.QueueMessage(new ErrorMessage(TestCases, teardown.ToException()));
            return total;

            Task RunAllAsync(IEnumerable<IXunitTestCase> phase, int atOnce) =>
                Parallel.ForEachAsync(
                    phase.GroupBy(each => each.TestMethod.TestClass.TestCollection, TestCollectionComparer.Instance),
                    new ParallelOptions { MaxDegreeOfParallelism = atOnce },
                    async (collection, _) =>
                    {
                        var summary = await RunTestCollectionAsync(
                            messageBus,
                            collection.Key,
                            collection,
                            cancellationTokenSource
                        );
                        lock (total)
                            total.Aggregate(summary);
                    }
                );
        }
    }
}
