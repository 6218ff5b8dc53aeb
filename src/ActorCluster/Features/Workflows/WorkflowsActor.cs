using ActorCluster.Contracts;
using ActorCluster.Core.Workflows;
using ActorCluster.Machine;
using Akka.Actor;
using Akka.Event;
using Answer = ActorCluster.Machine.Wire.Answer;

namespace ActorCluster.Workflows;

/// <summary>
/// /user/workflows: wakes this node's streams and waiting callers, and proposes the upkeep of workers. On the leader, its one timer
/// stands for all timers of workflows. Without workers and timers it does nothing.
/// </summary>
internal sealed class WorkflowsActor : ReceiveActor
{
    public const string Name = "workflows";

    private const long Never = long.MaxValue;
    private const long RetryMs = 250;

    private readonly WorkflowService _service;
    private readonly WorkerUpkeep _upkeep;
    private readonly ITimer _timer;
    private readonly ILoggingAdapter _log = LogScope.LoggerOf(Context);
    private long _lookAtUnixMs = Never;
    private bool _isLooking;

    public WorkflowsActor(WorkflowService service)
    {
        (_service, _upkeep) = (service, new(service.Node, service.Settings.WorkerTimeout));
        var (self, never) = (Self, Timeout.InfiniteTimeSpan);
        _timer = service.Time.CreateTimer(_ => self.Tell(new Look(), ActorRefs.NoSender), null, never, never);
        Receive<WorkerChanged>(changed => service.Sessions.GetValueOrDefault(changed.Worker)?.Wake());
        Receive<WorkflowsDue>(due => LookBy(_upkeep.IsLeader ? due.UnixMs : Never));
        Receive<WorkflowChanged>(changed =>
        {
            service.Changes.Raise(changed.Id);
            service.Changes.Raise(WorkflowService.AnyChange);
            LookBy(Never);
        });
        Receive<StateReplaced>(_ =>
        {
            service.Changes.RaiseAll();
            service.Sessions.Values.ToList().ForEach(session => session.Wake());
            LookBy(0);
        });
        Receive<LeadershipChanged>(changed =>
        {
            _upkeep.LeadershipChanged(changed.IsSelf);
            if (changed.IsSelf)
            {
                LookBy(0);
            }
        });
        Receive<Look>(_ => BeginLook());
        Receive<WorkflowDuties>(Act);
        Receive<Answer>(answer => EndLook(answer.Failure?.Message));
        Receive<Status.Failure>(failure => EndLook(failure.Cause.Message));
    }

    public static IEnumerable<Type> Subscriptions => [typeof(WorkflowNotice), typeof(StateReplaced), typeof(LeadershipChanged)];

    private long NowUnixMs => _service.Time.GetUtcNow().ToUnixTimeMilliseconds();

    public static Props Props(WorkflowService service) => Akka.Actor.Props.Create(() => new WorkflowsActor(service));

    protected override void PostStop() => _timer.Dispose();

    /// <summary>Looks at the state at this time, and at the latest after the interval of the upkeep.</summary>
    private void LookBy(long unixMs)
    {
        var now = NowUnixMs;
        unixMs = Math.Min(unixMs, now + (long)_upkeep.Interval.TotalMilliseconds);
        if (unixMs >= _lookAtUnixMs)
        {
            return;
        }

        _lookAtUnixMs = unixMs;
        if (!_isLooking && unixMs <= now)
        {
            BeginLook();
        }
        else if (!_isLooking)
        {
            _timer.Change(TimeSpan.FromMilliseconds(unixMs - now), Timeout.InfiniteTimeSpan);
        }
    }

    private void BeginLook()
    {
        if (!_isLooking)
        {
            (_isLooking, _lookAtUnixMs) = (true, Never);
            _service.AskAsync<WorkflowDuties>(new WorkflowDutiesQuery(_service.Settings.KeepEndedMs), Consistency.Local, default)
                .PipeTo(Self, useConfigureAwait: true);
        }
    }

    private void Act(WorkflowDuties duties)
    {
        _service.Counts = duties.Counts;
        var operations = _upkeep.Decide(duties.Workers, _service.Sessions.ContainsKey, Context.System.Scheduler.HighResMonotonicClock);
        if (_upkeep.IsLeader && duties.DueUnixMs <= NowUnixMs)
        {
            operations.Add(new AdvanceWorkflows(_service.Settings.KeepEndedMs));
        }

        if (duties.Workers.Count > 0 || (_upkeep.IsLeader && duties.DueUnixMs != Never))
        {
            LookBy(_upkeep.IsLeader ? duties.DueUnixMs : Never);
        }

        if (operations.Count > 0)
        {
            _service.SubmitAsync(operations).PipeTo(Self, useConfigureAwait: true);
        }
        else
        {
            EndLook(null);
        }
    }

    private void EndLook(string? problem)
    {
        var next = problem is null ? _lookAtUnixMs : NowUnixMs + RetryMs;
        (_isLooking, _lookAtUnixMs) = (false, Never);
        if (problem is not null)
        {
            _log.Debug("The timers and workers of workflows wait: {0}", problem);
        }

        if (next != Never)
        {
            LookBy(next);
        }
    }

    private sealed record Look : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}
