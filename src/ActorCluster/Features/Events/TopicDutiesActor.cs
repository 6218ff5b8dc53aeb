using ActorCluster.Core.Events;
using ActorCluster.Machine;
using Akka.Actor;
using Akka.Event;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Events;

/// <summary>
/// /user/topic-duties: at the leader, lets the clock reach topics that no command touches, and runs a sender for each web hook. It sleeps
/// while no topic waits for the clock.
/// </summary>
internal sealed class TopicDutiesActor : ReceiveActor, IWithTimers
{
    public const string Name = "topic-duties";

    private const int TopicsOfOneCommand = 100;

    /// <summary>Each look visits all topics.</summary>
    private const long ShortestIntervalMs = 50;

    private static readonly TimeSpan AfterNews = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly GroupCalls _calls;
    private readonly HttpClient _http;
    private readonly ICallGuard _guard;
    private readonly Dictionary<(string Topic, string Group), (WebhookGroup Group, CancellationTokenSource Stop)> _senders = [];
    private readonly ILoggingAdapter _log = LogScope.LoggerOf(Context);
    private bool _isLeader;
    private bool _isBusy;
    private bool _hasNews;

    public TopicDutiesActor(GroupCalls calls, HttpClient http, ICallGuard guard)
    {
        (_calls, _http, _guard) = (calls, http, guard);
        Receive<LeadershipChanged>(changed => Lead(changed.IsSelf));
        Receive<TopicAdvanced>(_ => LookAfter(AfterNews));
        Receive<Look>(_ =>
        {
            _hasNews = false;
            MaintainAsync().PipeTo(Self, useConfigureAwait: true);
        });
        Receive<TopicDuties>(duties =>
        {
            _isBusy = false;
            _calls.WebhookTroubles.Pauses = _isLeader ? duties.Pauses : [];
            RunSenders(_isLeader ? duties.Webhooks : []);
            if (_hasNews || duties.Maintenance.Count > 0 || duties.Webhooks.Count > 0)
            {
                var awaitedInMs = duties.AwaitedAtUnixMs - _calls.Time.GetUtcNow().ToUnixTimeMilliseconds();
                LookAfter(TimeSpan.FromMilliseconds(Math.Clamp(awaitedInMs, ShortestIntervalMs, (long)Interval.TotalMilliseconds)));
            }
        });
        Receive<Status.Failure>(failure =>
        {
            _log.Info("Topics are not maintained for now: {0}", failure.Cause.Message);
            _isBusy = false;
            LookAfter(Interval);
        });
        Receive<SenderEnded>(Forget);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(TopicService topics, HttpClient http, ICallGuard guard) =>
        Akka.Actor.Props.Create<TopicDutiesActor>(topics.Calls, http, guard);

    protected override void PostStop() => Lead(false);

    private void Lead(bool isLeader)
    {
        _isLeader = isLeader;
        if (isLeader)
        {
            LogScope.Of(Context).Events.Subscribe(Self, typeof(TopicAdvanced));
            LookAfter(AfterNews);
        }
        else
        {
            LogScope.Of(Context).Events.Unsubscribe(Self, typeof(TopicAdvanced));
            _calls.WebhookTroubles.Pauses = [];
            RunSenders([]);
        }
    }

    private void LookAfter(TimeSpan pause)
    {
        _hasNews = true;
        if (_isLeader && !_isBusy)
        {
            _isBusy = true;
            Timers.StartSingleTimer(Name, new Look(), pause);
        }
    }

    private async Task<TopicDuties> MaintainAsync()
    {
        var duties = await _calls.AskAsync<TopicDuties>(new TopicDutiesQuery(), Consistency.Local, CancellationToken.None);
        var now = _calls.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var due = duties.Maintenance.Where(each => each.AtUnixMs <= now).Select(each => new MaintainTopic(each.Topic));
        foreach (var topics in due.Chunk(TopicsOfOneCommand))
        {
            await MaintainAsync(topics);
        }

        return duties;
    }

    private async Task MaintainAsync(MaintainTopic[] topics)
    {
        try
        {
            await _calls.ExecuteAsync(topics, CancellationToken.None);
        }
        catch (CommandFailedException refused) when (refused.Code == Code.TooLarge && topics.Length > 1)
        {
            await MaintainAsync(topics[..(topics.Length / 2)]);
            await MaintainAsync(topics[(topics.Length / 2)..]);
        }
    }

    /// <summary>A sender follows its group's changes. The next one starts only after it has ended: both are the same member.</summary>
    private void RunSenders(IReadOnlyList<WebhookGroup> wanted)
    {
        foreach (var outdated in _senders.Keys.Except(wanted.Select(NameOf)))
        {
            _senders[outdated].Stop.Cancel();
        }

        foreach (var group in wanted)
        {
            if (!_senders.TryGetValue(NameOf(group), out var sender))
            {
                sender.Stop = new CancellationTokenSource();
                new WebhookSender(_calls, _http, _guard, group).RunAsync(sender.Stop.Token).PipeTo(
                    Self,
                    useConfigureAwait: true,
                    success: () => new SenderEnded(group, null),
                    failure: cause => new SenderEnded(group, cause));
            }
            else if (sender.Group != group)
            {
                _guard.Forget(WebhookSender.BreakerOf(group));
            }

            _senders[NameOf(group)] = (group, sender.Stop);
        }
    }

    private static (string Topic, string Group) NameOf(WebhookGroup group) => (group.Topic, group.Group);

    private void Forget(SenderEnded ended)
    {
        _senders.Remove(NameOf(ended.Group), out var sender);
        using var stop = sender.Stop;
        if (stop.IsCancellationRequested || ended.Cause is null or CommandFailedException { Code: Code.NotFound })
        {
            _guard.Forget(WebhookSender.BreakerOf(ended.Group));
        }
        else
        {
            _log.Info("The web hook of group {0} of topic {1} has stopped: {2}", ended.Group.Group, ended.Group.Topic, ended.Cause.Message);
        }

        LookAfter(Interval);
    }

    private sealed record Look;

    private sealed record SenderEnded(WebhookGroup Group, Exception? Cause);
}
