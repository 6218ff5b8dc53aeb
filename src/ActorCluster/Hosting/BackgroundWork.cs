using ActorCluster.Core.Raft;
using ActorCluster.Events;
using ActorCluster.ReadModels;
using ActorCluster.Replication;
using ActorCluster.Spaces;
using Akka.Event;

namespace ActorCluster;

/// <summary>The tasks that run beside a real node's actors. Simulated nodes have none.</summary>
internal sealed class BackgroundWork(Replica replica)
{
    private static readonly TimeSpan MaxMetricsDelay = TimeSpan.FromSeconds(5);

    public void Start()
    {
        if (replica.IsDefault)
        {
            _ = replica.Node.Checkup.RunAsync(replica.Scope.WhenStopped);
            _ = WarmUpAsync();
            _ = replica.ScheduledBackups?.RunAsync();
            _ = PublishMetricsAsync();
            _ = AskForConsentAsync();
            replica.Spaces?.Start();
        }

        _ = new Upkeep.UpkeepTasks(replica).RunAsync();
        _ = replica.Log.SurveyFormatsAsync(replica.WhenServing);
        _ = ReportPositionsAsync();
        _ = new SagaHandover(replica).RunAsync();
    }

    /// <summary>Warms up the JIT once this node serves, so that the warm-up does not delay the start.</summary>
    private async Task WarmUpAsync()
    {
        await Task.WhenAny(replica.WhenServing, replica.WhenTerminated);
        if (!replica.WhenServing.IsCompletedSuccessfully)
        {
            return;
        }

        try
        {
            JitWarmup.Play(replica.Settings.Raft.Options);
        }
        catch (InvariantViolation violation)
        {
            replica.Fault.Report("the rules contradict themselves, in a warm-up that touches no data", violation);
        }
    }

    /// <summary>
    /// Asks the members for consent to revised receives as soon as the cluster has a consumer group. It would be too late to ask when
    /// another node dies and its consumers move here.
    /// </summary>
    private async Task AskForConsentAsync()
    {
        var consent = replica.TopicService.Calls.RevisedReceives!;
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await timer.WaitForNextTickAsync() && !replica.Scope.WhenStopped.IsCompleted)
        {
            if (replica.View.Counts?.Groups > 0 && await consent.IsGivenAsync(awaitsFirstAnswer: false, CancellationToken.None))
            {
                return;
            }
        }
    }

    /// <summary>Publishes the metrics once this node serves, or once its start has taken so long that an operator should know.</summary>
    private async Task PublishMetricsAsync()
    {
        await Task.WhenAny(replica.WhenServing, Task.Delay(MaxMetricsDelay));
        replica.Metrics.Publish();
    }

    private async Task ReportPositionsAsync()
    {
        await Task.WhenAny(replica.WhenServing, replica.WhenTerminated);
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        for (var hasFailed = false; !replica.Scope.WhenStopped.IsCompleted; await timer.WaitForNextTickAsync())
        {
            try
            {
                await replica.Positions.ReportAsync(replica.Log.Admission.Agreement.IsAgreedOn(Machine.LogFormat.CheckedOutcomes));
                hasFailed = false;
            }
            catch (Exception cause)
            {
                // Database drivers throw all kinds. Retention keeps the events until a later report succeeds.
                var level = hasFailed || Events.GroupCalls.IsPassing(cause) ? LogLevel.DebugLevel : LogLevel.WarningLevel;
                replica.Scope.Log.Log(level, cause, "The positions of the read models cannot be recorded now.");
                hasFailed = true;
            }
        }
    }
}
