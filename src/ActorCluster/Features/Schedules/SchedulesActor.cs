using ActorCluster.Core.Schedules;
using ActorCluster.Machine;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Schedules;

/// <summary>/user/schedules: at the leader, calls the <see cref="ScheduleRunner"/> when a schedule is due. One timer serves all.</summary>
internal sealed class SchedulesActor : ReceiveActor, IWithTimers
{
    public const string Name = "schedules";

    /// <summary>Timers do not follow the time of day when that is corrected.</summary>
    private const long LongestSleepMs = 10_000;

    private static readonly TimeSpan AfterFailure = TimeSpan.FromSeconds(1);

    private readonly ScheduleRunner _runner;
    private readonly ILoggingAdapter _log = LogScope.LoggerOf(Context);
    private bool _isLeader;
    private bool _isBusy;
    private bool _hasNews;

    public SchedulesActor(ScheduleRunner runner)
    {
        _runner = runner;
        Receive<LeadershipChanged>(changed =>
        {
            _isLeader = changed.IsSelf;
            Look();
        });
        Receive<SchedulesTouched>(_ => Look());
        Receive<Stepped>(stepped =>
        {
            _isBusy = false;
            if (_hasNews)
            {
                Look();
            }
            else if (stepped.DueUnixMs - Context.System.Scheduler.Now.ToUnixTimeMilliseconds() is { } leftMs)
            {
                LookAfter(TimeSpan.FromMilliseconds(Math.Clamp(leftMs, 1, LongestSleepMs)));
            }
        });
        Receive<Status.Failure>(failure =>
        {
            _log.Info("Schedules fire later: {0}", failure.Cause.Message);
            _isBusy = false;
            LookAfter(AfterFailure);
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(ScheduleRunner runner) => Akka.Actor.Props.Create<SchedulesActor>(runner);

    private void LookAfter(TimeSpan pause) => Timers.StartSingleTimer(Name, SchedulesTouched.Instance, pause);

    private void Look()
    {
        _hasNews = _isBusy;
        if (_isLeader && !_isBusy)
        {
            _isBusy = true;
            Timers.Cancel(Name);
            _runner.StepAsync(CancellationToken.None).PipeTo(Self, useConfigureAwait: true, success: due => new Stepped(due));
        }
    }

    private sealed record Stepped(long? DueUnixMs);
}
