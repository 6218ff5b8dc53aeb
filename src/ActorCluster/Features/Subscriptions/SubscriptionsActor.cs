using ActorCluster.Core.Subscriptions;
using ActorCluster.Machine;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Subscriptions;

/// <summary>/user/subscriptions: at the leader, runs a <see cref="SubscriptionMember"/> for each subscription.</summary>
internal sealed class SubscriptionsActor : ReceiveActor, IWithTimers
{
    public const string Name = "subscriptions";

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly SubscriptionMember _member;
    private readonly Dictionary<(string Topic, string Group), CancellationTokenSource> _running = [];
    private readonly ILoggingAdapter _log = LogScope.LoggerOf(Context);
    private bool _isLeader;

    public SubscriptionsActor(SubscriptionMember member)
    {
        _member = member;
        Receive<LeadershipChanged>(changed =>
        {
            _isLeader = changed.IsSelf;
            Look();
        });
        Receive<SubscriptionsTouched>(_ => Look());
        Receive<IReadOnlyList<Subscription>>(all => Run(_isLeader ? all : []));
        Receive<Ended>(Forget);
        Receive<Status.Failure>(failure =>
        {
            _log.Info("The subscriptions of workflows cannot be read now: {0}", failure.Cause.Message);
            LookLater();
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(SubscriptionMember member) => Akka.Actor.Props.Create<SubscriptionsActor>(member);

    protected override void PostStop() => Run([]);

    private void LookLater()
    {
        if (!Timers.IsTimerActive(Name))
        {
            Timers.StartSingleTimer(Name, SubscriptionsTouched.Instance, Pause);
        }
    }

    private void Look()
    {
        if (_isLeader)
        {
            _member.ListAsync(CancellationToken.None).PipeTo(Self, useConfigureAwait: true);
        }
        else
        {
            Run([]);
        }
    }

    /// <summary>A group's next member starts only after the last one has ended: both have the same name.</summary>
    private void Run(IReadOnlyList<Subscription> wanted)
    {
        var groups = wanted.Select(each => (each.Topic, each.Group)).ToList();
        foreach (var outdated in _running.Keys.Except(groups))
        {
            _running[outdated].Cancel();
        }

        foreach (var (topic, group) in groups.Where(each => !_running.ContainsKey(each)))
        {
            var stop = _running[(topic, group)] = new CancellationTokenSource();
            _member.RunAsync(topic, group, stop.Token).PipeTo(
                Self,
                useConfigureAwait: true,
                success: () => new Ended(topic, group, null),
                failure: cause => new Ended(topic, group, cause));
        }
    }

    private void Forget(Ended ended)
    {
        _running.Remove((ended.Topic, ended.Group), out var stop);
        if (ended.Cause is { } cause && !stop!.IsCancellationRequested)
        {
            _log.Warning("Group {0} of topic {1} reaches no workflow for now: {2}", ended.Group, ended.Topic, cause.Message);
        }

        stop!.Dispose();
        LookLater();
    }

    private sealed record Ended(string Topic, string Group, Exception? Cause);
}
