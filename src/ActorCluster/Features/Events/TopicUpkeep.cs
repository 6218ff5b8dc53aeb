using ActorCluster.Background;
using ActorCluster.Client.Values;
using ActorCluster.Core.Events;
using ActorCluster.Core.Spaces;
using ActorCluster.Events.Webhooks;
using ActorCluster.Machine;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Events;

/// <summary>
/// At the leader, advances the time of topics that no command touches, and keeps a sender for each webhook. It sleeps while no topic waits
/// for the clock.
/// </summary>
internal sealed class TopicUpkeep(GroupCalls calls, WebhookSenders senders)
{
    private const int TopicsOfOneCommand = 100;

    /// <summary>Each run visits all topics.</summary>
    private const long ShortestPauseMs = 50;
    private const long LongestPauseMs = 1000;

    private static readonly TimeSpan AfterChange = TimeSpan.FromMilliseconds(250);

    public void Start(BackgroundRunner runner)
    {
        // Readers of a paused space need indexes and redelivery. The rules and the senders hold back everything else.
        var task = runner.Add(new("the upkeep of topics", TaskRole.LeaderEvenIfPaused, RunAsync)
        {
            First = NextRun.After(AfterChange),
            Retry = Backoff.OfMilliseconds(250, LongestPauseMs),
            FollowsTestClock = true,
        });
        runner.On<PauseChanged>(_ => task.Wake());
        runner.On<TopicAdvanced>(_ => task.WakeAfter(AfterChange));
    }

    private async Task<NextRun> RunAsync(CancellationToken cancellation)
    {
        var duties = await calls.AskAsync<TopicDuties>(new TopicDutiesQuery(), Consistency.Local, cancellation);
        senders.Follow(duties, cancellation);

        var now = calls.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var due = duties.Maintenance.Where(each => each.AtUnixMs <= now).Select(each => new MaintainTopic(each.Topic));
        foreach (var topics in due.Chunk(TopicsOfOneCommand))
        {
            await MaintainAsync(topics, cancellation);
        }

        var awaitedInMs = duties.AwaitedAtUnixMs - calls.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var pause = TimeSpan.FromMilliseconds(Math.Clamp(awaitedInMs, ShortestPauseMs, LongestPauseMs));
        return new(duties.Maintenance.Count > 0 || duties.Webhooks.Count > 0 ? pause : null, duties.RedeliveryAtUnixMs);
    }

    private async Task MaintainAsync(MaintainTopic[] topics, CancellationToken cancellation)
    {
        try
        {
            await calls.ExecuteAsync(topics, cancellation);
        }
        catch (CommandFailedException refused) when (refused.Code == Code.TooLarge && topics.Length > 1)
        {
            await MaintainAsync(topics[..(topics.Length / 2)], cancellation);
            await MaintainAsync(topics[(topics.Length / 2)..], cancellation);
        }
    }
}
