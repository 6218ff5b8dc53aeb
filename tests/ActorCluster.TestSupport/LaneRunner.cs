using System.Reflection;
using Xunit;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace ActorCluster.TestSupport;

/// <summary>
/// Runs a project's collections in <see cref="Lanes"/>, as many as xunit.runner.json says. As in xUnit, a collection that disables
/// parallelization runs alone, after the others.
/// </summary>
internal sealed class LaneRunner(
    ITestAssembly assembly,
    IEnumerable<IXunitTestCase> tests,
    IMessageSink diagnostics,
    IMessageSink results,
    ITestFrameworkExecutionOptions options) : XunitTestAssemblyRunner(assembly, tests, diagnostics, results, options)
{
    /// <summary>Classes that wait now can all be busy later, so few are added.</summary>
    private const int SpareLanes = 2;

    protected override async Task<RunSummary> RunTestCollectionsAsync(IMessageBus bus, CancellationTokenSource cancellation)
    {
        var laneCount = ExecutionOptions.MaxParallelThreadsOrDefault();
        var hasChosenNoLanes = ExecutionOptions.DisableParallelizationOrDefault() || laneCount <= 1;
        if (hasChosenNoLanes)
        {
            // The command line asks for one class at a time, or for no limit.
            return await base.RunTestCollectionsAsync(bus, cancellation);
        }

        var jobsByIsAlone = OrderTestCollections().ToLookup(each => RunsAlone(each.Item1), each => JobOf(each.Item1, each.Item2));
        var summary = Sum(await new Lanes(laneCount, SpareLanes, IdleCores.WhenIdleAsync).RunAsync(jobsByIsAlone[false]));
        foreach (var job in jobsByIsAlone[true])
        {
            summary.Aggregate(await Task.Run(job));
        }

        return summary;

        Func<Task<RunSummary>> JobOf(ITestCollection collection, List<IXunitTestCase> cases) => async () =>
            cancellation.IsCancellationRequested ? new RunSummary() : await RunInLaneAsync(bus, collection, cases, cancellation);
    }

    private static bool RunsAlone(ITestCollection collection) =>
        AttributeOf<CollectionDefinitionAttribute>(collection)?.DisableParallelization == true;

    private static T? AttributeOf<T>(ITestCollection collection)
        where T : Attribute => collection.CollectionDefinition?.ToRuntimeType().GetCustomAttribute<T>();

    private static RunSummary Sum(RunSummary[] summaries)
    {
        var sum = new RunSummary();
        Array.ForEach(summaries, sum.Aggregate);
        return sum;
    }

    private Task<RunSummary> RunInLaneAsync(
        IMessageBus bus, ITestCollection collection, List<IXunitTestCase> cases, CancellationTokenSource cancellation) =>
        new CollectionRunner(collection, cases, DiagnosticMessageSink, bus, TestCaseOrderer, new(Aggregator), cancellation).RunAsync();

    /// <summary>Follows <see cref="ParallelClassesAttribute"/>, and starts such a collection's slowest classes first.</summary>
    private sealed class CollectionRunner(
        ITestCollection collection,
        IEnumerable<IXunitTestCase> tests,
        IMessageSink diagnostics,
        IMessageBus bus,
        ITestCaseOrderer orderer,
        ExceptionAggregator errors,
        CancellationTokenSource cancellation)
        : XunitTestCollectionRunner(collection, tests, diagnostics, bus, orderer, errors, cancellation)
    {
        protected override async Task<RunSummary> RunTestClassesAsync()
        {
            if (AttributeOf<ParallelClassesAttribute>(TestCollection) is not { } parallel)
            {
                return await base.RunTestClassesAsync();
            }

            var seconds = Tier.Current.Durations;
            var jobs = TestCases.GroupBy(test => test.TestMethod.TestClass, TestClassComparer.Instance)
                .OrderByDescending(cases => seconds.GetValueOrDefault(cases.Key.Class.Name))
                .Select(JobOf);
            return Sum(await new Lanes(parallel.Lanes, parallel.SpareLanes, IdleCores.WhenIdleAsync).RunAsync(jobs));
        }

        private Func<Task<RunSummary>> JobOf(IGrouping<ITestClass, IXunitTestCase> cases) =>
            () => RunTestClassAsync(cases.Key, (IReflectionTypeInfo)cases.Key.Class, cases);
    }
}
