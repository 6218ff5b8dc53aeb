using System.Reflection;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace ActorCluster.TestSupport;

/// <summary>xUnit, limited to the tests of the current <see cref="Tier"/>. Each runs as a <see cref="GuardedTestCase"/>.</summary>
public sealed class TieredFramework(IMessageSink diagnostics) : XunitTestFramework(diagnostics)
{
    internal static LongAttribute? LongMarkOf(ITestMethod test) => test.Method.ToRuntimeMethod().GetCustomAttribute<LongAttribute>()
        ?? test.TestClass.Class.ToRuntimeType().GetCustomAttribute<LongAttribute>();

    protected override ITestFrameworkDiscoverer CreateDiscoverer(IAssemblyInfo assemblyInfo) =>
        new Discoverer(assemblyInfo, SourceInformationProvider, DiagnosticMessageSink, Tier.Current);

    protected override ITestFrameworkExecutor CreateExecutor(AssemblyName assemblyName) =>
        new Executor(assemblyName, SourceInformationProvider, DiagnosticMessageSink);

    private sealed class Discoverer(IAssemblyInfo assembly, ISourceInformationProvider sources, IMessageSink diagnostics, Tier tier)
        : XunitTestFrameworkDiscoverer(assembly, sources, diagnostics)
    {
        protected override bool FindTestsForMethod(
            ITestMethod test, bool withSource, IMessageBus bus, ITestFrameworkDiscoveryOptions options) =>
            !tier.Includes(test.TestClass.Class.Name, LongMarkOf(test) is not null)
            || base.FindTestsForMethod(test, withSource, bus, options);
    }

    private sealed class Executor(AssemblyName assembly, ISourceInformationProvider sources, IMessageSink diagnostics)
        : XunitTestFrameworkExecutor(assembly, sources, diagnostics)
    {
        // xUnit expects this method to return at once, and learns of the run's end from the sink.
        protected override async void RunTestCases(
            IEnumerable<IXunitTestCase> tests, IMessageSink sink, ITestFrameworkExecutionOptions options)
        {
            ForeignProgram.HideUndeclared();

            // Child processes live for seconds, so they optimize only their hottest methods.
            Environment.SetEnvironmentVariable("DOTNET_TieredPGO", "0");
            Environment.SetEnvironmentVariable("DOTNET_TC_CallCountThreshold", "0x1000");
            var watchdog = new FixtureWatchdog();
            DisposalTracker.Add(watchdog);
            SlowestFirst.Weigh(tests, Tier.Current.Durations);
            sink = DurationRecorder.IsWanted ? new DurationRecorder(sink, Tier.Current) : sink;
            List<IXunitTestCase> guarded = [.. tests.Select(test => new GuardedTestCase(test, watchdog, DiagnosticMessageSink))];
            using var runner = new LaneRunner(TestAssembly, guarded, DiagnosticMessageSink, sink, options);
            await runner.RunAsync();
        }
    }
}
