using System.Diagnostics;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace ActorCluster.TestSupport;

/// <summary>Runs a test with the outside programs that it declares, and fails it if it hangs.</summary>
internal sealed class GuardedTestCase : XunitTestCase
{
    /// <summary>
    /// It only detects a hang. In the long tier, tests without a mark also run many more seeds, and seven classes that compute for minutes
    /// can share two cores.
    /// </summary>
    public static readonly int DefaultTimeoutMinutes = Tier.Pick(3, 20);

    private readonly IXunitTestCase _test = null!;
    private readonly FixtureWatchdog _watchdog = null!;

    [Obsolete("xUnit requires this constructor of every test case. This one is never serialized.")]
    public GuardedTestCase()
    {
    }

    public GuardedTestCase(IXunitTestCase test, FixtureWatchdog watchdog, IMessageSink diagnostics)
        : base(diagnostics, TestMethodDisplay.ClassAndMethod, TestMethodDisplayOptions.None, test.TestMethod) =>
        (_test, _watchdog) = (test, watchdog);

    public override async Task<RunSummary> RunAsync(
        IMessageSink diagnostics, IMessageBus bus, object[] arguments, ExceptionAggregator errors, CancellationTokenSource cancellation)
    {
        var timeout = TimeSpan.FromMinutes(TieredFramework.LongMarkOf(TestMethod)?.TimeoutMinutes ?? DefaultTimeoutMinutes);
        ForeignProgram.Declare(Method.ToRuntimeMethod().GetCustomAttributes(inherit: true).OfType<INeedsProgram>()
            .SelectMany(need => need.OtherPrograms.Prepend(need.ProgramFor(_test.TestMethodArguments ?? []))).OfType<string>());
        _watchdog.TestStarted();
        try
        {
            return await Task.Run(() => _test.RunAsync(diagnostics, bus, arguments, errors, cancellation))
                .WaitAsync(Debugger.IsAttached ? System.Threading.Timeout.InfiniteTimeSpan : timeout);
        }
        catch (TimeoutException)
        {
            var (hung, seconds) = (new XunitTest(_test, _test.DisplayName), (decimal)timeout.TotalSeconds);
            bus.QueueMessage(new TestStarting(hung));
            bus.QueueMessage(new TestFailed(hung, seconds, "", new TimeoutException($"The test did not end within {seconds} s.")));
            bus.QueueMessage(new TestFinished(hung, seconds, ""));
            bus.QueueMessage(new TestCaseFinished(_test, seconds, testsRun: 1, testsFailed: 1, testsSkipped: 0));
            return new RunSummary { Total = 1, Failed = 1, Time = seconds };
        }
        finally
        {
            _watchdog.TestEnded(_test.DisplayName);
        }
    }

    protected override string GetUniqueID() => _test.UniqueID;
}
