using System.Diagnostics;
using System.Diagnostics.Metrics;
using ActorCluster.Core.Sagas;
using ActorCluster.Hosting;
using ActorCluster.Sagas;
using ActorCluster.Sagas.Running;
using ActorCluster.Telemetry;
using Akka.Actor.Setup;
using Akka.Event;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Logging;
using Xunit;

namespace ActorCluster.Tests.Telemetry;

/// <summary>An application's listeners and loggers throw.</summary>
public sealed class FailingObserversSpec() : TestKit(ActorSystemSetup.Create(new HostLoggerSetup(new FullDisk())))
{
    [Fact]
    public void A_listener_of_metrics_does_not_fail_the_actor_that_measures()
    {
        using var meter = new Meter("failing");
        using var listener = new MeterListener();
        var (histogram, instrument) = (new DurationHistogram(), meter.CreateHistogram<double>("time"));
        listener.SetMeasurementEventCallback<double>((_, _, _, _) => throw new KeyNotFoundException());
        listener.EnableMeasurementEvents(instrument);
        histogram.TellTo(instrument, []);

        Assert.Null(Record.Exception(() => histogram.Record(TimeSpan.Zero)));
    }

    [Fact]
    public void A_logger_does_not_fail_its_actor_which_would_log_that_for_ever()
    {
        var logger = ActorOfAsTestActorRef<HostLogger>();
        Assert.Null(Record.Exception(() => logger.Receive(new Akka.Event.Info("here", GetType(), "a line"))));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_listener_of_spans_does_not_fail_a_step(bool atItsEnd)
    {
        var trace = Core.TraceContext.Parse($"00-{ActivityTraceId.CreateRandom()}-{ActivitySpanId.CreateRandom()}-01", null);
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "ActorCluster",
            Sample = (ref span) => span.Name == "run observed/pay" ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
            ActivityStarted = atItsEnd ? null : Fail,
            ActivityStopped = atItsEnd ? Fail : null,
        };
        ActivitySource.AddActivityListener(listener);
        var definition = SagaDefinition.Named("observed").Step("pay", (_, _) => Task.FromResult("1"));
        var saga = new SagaState("s", "observed", default, default, ["pay"], SagaStatus.Running, 0, 1, 0, [], [], 0, 0) { Trace = trace };
        var day = TimeSpan.FromDays(1);

        var attempt = new SagaAttempt(
            saga, definition, new([], 1, day, day, day), false, false, TimeProvider.System, new(NoLogger.Instance));

        Assert.IsType<StepOutcome.Succeeded>(await attempt.RunAsync(CancellationToken.None));

        static void Fail(Activity span) => Assert.NotEqual("run observed/pay", span.OperationName);
    }

    private sealed class FullDisk : ILoggerFactory
    {
        public ILogger CreateLogger(string categoryName) => throw new IOException("the disk is full");

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose()
        {
        }
    }
}
