using ActorCluster.Core.Raft;
using ActorCluster.Replication;
using Akka.Event;

namespace ActorCluster;

/// <summary>The tasks that run beside a real node's actors. Simulated nodes have none.</summary>
internal sealed class BackgroundWork(ClusterNode node, NodeFault fault)
{
    private static readonly TimeSpan MaxMetricsDelay = TimeSpan.FromSeconds(5);

    public void Start()
    {
        if (node.IsRoot)
        {
            _ = node.Checkup.RunAsync(node.Scope.WhenStopped);
            _ = WarmUpAsync();
            _ = node.ScheduledBackups?.RunAsync();
            _ = PublishMetricsAsync();
            _ = AskForConsentAsync();
            node.Spaces?.Start();
        }

        _ = new Upkeep.UpkeepTasks(node).RunAsync();
        _ = node.Log.SurveyFormatsAsync(node.WhenServing);
        _ = ReportPositionsAsync();
        _ = new SagaHandover(node).RunAsync();
    }

    /// <summary>Warms up the JIT once this node serves, so that the warm-up does not delay the start.</summary>
    private async Task WarmUpAsync()
    {
        await Task.WhenAny(node.WhenServing, node.WhenTerminated);
        if (!node.WhenServing.IsCompletedSuccessfully)
        {
            return;
        }

        try
        {
            JitWarmup.Play(node.Settings.Raft.Options);
        }
        catch (InvariantViolation violation)
        {
            fault.Report("the rules contradict themselves, in a warm-up that touches no data", violation);
        }
    }

    /// <summary>
    /// Asks the members for consent to revised receives as soon as the cluster has a consumer group. It would be too late to ask when
    /// another node dies and its consumers move here.
    /// </summary>
    private async Task AskForConsentAsync()
    {
        var consent = node.TopicService.Calls.RevisedReceives!;
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await timer.WaitForNextTickAsync() && !node.Scope.WhenStopped.IsCompleted)
        {
            if (node.View.Counts?.Groups > 0 && await consent.IsGivenAsync(awaitsFirstAnswer: false, CancellationToken.None))
            {
                return;
            }
        }
    }

    /// <summary>Publishes the metrics once this node serves, or once its start has taken so long that an operator should know.</summary>
    private async Task PublishMetricsAsync()
    {
        await Task.WhenAny(node.WhenServing, Task.Delay(MaxMetricsDelay));
        node.Metrics.Publish();
    }

    private async Task ReportPositionsAsync()
    {
        await Task.WhenAny(node.WhenServing, node.WhenTerminated);
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        for (var hasFailed = false; !node.Scope.WhenStopped.IsCompleted; await timer.WaitForNextTickAsync())
        {
            try
            {
                await node.Positions.ReportAsync(node.Log.Admission.Agreement.IsAgreedOn(Machine.LogFormat.CheckedOutcomes));
                hasFailed = false;
            }
            catch (Exception cause)
            {
                // Database drivers throw all kinds. Retention keeps the events until a later report succeeds.
                var level = hasFailed || Events.GroupCalls.IsPassing(cause) ? LogLevel.DebugLevel : LogLevel.WarningLevel;
                node.Scope.Log.Log(level, cause, "The positions of the read models cannot be recorded now.");
                hasFailed = true;
            }
        }
    }
}
