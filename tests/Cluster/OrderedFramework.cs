using System.Reflection;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Orchestrator.Cluster;

/// <summary>
/// Starts collections in the order of <see cref="LongestFirst"/>. xUnit lets all of them race for its semaphore, so the
/// longest one could start last, and run alone for a quarter of an hour.
/// </summary>
public sealed class OrderedFramework(IMessageSink diagnostics) : XunitTestFramework(diagnostics)
{
    /// <summary>One cluster computes while the others wait. More would starve elections on two cores.</summary>
    const int ClustersAtOnce = 3;

    protected override ITestFrameworkExecutor CreateExecutor(AssemblyName assemblyName) =>
        new Executor(assemblyName, SourceInformationProvider, DiagnosticMessageSink);

    sealed class Executor(AssemblyName name, ISourceInformationProvider sources, IMessageSink diagnostics)
        : XunitTestFrameworkExecutor(name, sources, diagnostics)
    {
        protected override void RunTestCases(
            IEnumerable<IXunitTestCase> testCases,
            IMessageSink executionMessageSink,
            ITestFrameworkExecutionOptions executionOptions
        )
        {
            using Runner runner = new(
                TestAssembly,
                testCases,
                DiagnosticMessageSink,
                executionMessageSink,
                executionOptions
            );
            runner.RunAsync().GetAwaiter().GetResult();
        }
    }

    sealed class Runner(
        ITestAssembly assembly,
        IEnumerable<IXunitTestCase> cases,
        IMessageSink diagnostics,
        IMessageSink execution,
        ITestFrameworkExecutionOptions options
    ) : XunitTestAssemblyRunner(assembly, cases, diagnostics, execution, options)
    {
        protected override async Task<RunSummary> RunTestCollectionsAsync(
            IMessageBus messageBus,
            CancellationTokenSource cancellationTokenSource
        )
        {
            RunSummary total = new();
            await Parallel.ForEachAsync(
                OrderTestCollections(),
                new ParallelOptions { MaxDegreeOfParallelism = ClustersAtOnce },
                async (each, _) =>
                {
                    var summary = await RunTestCollectionAsync(
                        messageBus,
                        each.Item1,
                        each.Item2,
                        cancellationTokenSource
                    );
                    lock (total)
                        total.Aggregate(summary);
                }
            );
            return total;
        }
    }
}
