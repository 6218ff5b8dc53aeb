using ActorCluster.Background;
using ActorCluster.Client.Values;
using ActorCluster.Core.Spaces;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Machine;

namespace ActorCluster.Workflows;

/// <summary>
/// Wakes this node's streams and waiting callers, and proposes the upkeep of workers. On the leader, its one timer stands for all timers
/// of workflows. Without workers and timers it sleeps.
/// </summary>
/// <param name="service">The node's workflows.</param>
/// <param name="realTime">Times the workers' renewals, which a test's clock must not expire.</param>
internal sealed class WorkflowUpkeep(WorkflowService service, TimeProvider realTime)
{
    private readonly WorkerUpkeep _workers = new(service.Node, service.Settings.WorkerTimeout);
    private readonly ClaimUpkeep _claims = new(service.Settings.WorkerTimeout, service.Settings.Limits.ActivityTimeoutMs);
    private volatile LeadershipChanged? _leadership;

    /// <summary>The last change that <see cref="_workers"/> was told of. Only the task's runs use the two.</summary>
    private LeadershipChanged? _followed;

    public void Start(BackgroundRunner runner)
    {
        var task = runner.Add(new("the upkeep of workflows", TaskRole.Replica, RunAsync)
        {
            First = NextRun.WhenWoken,
            Retry = Backoff.OfMilliseconds(100, 250),
            FollowsTestClock = true,
        });
        runner.On<WorkerChanged>(changed => service.Sessions.GetValueOrDefault(changed.Worker)?.Wake());
        runner.On<WorkflowsDue>(due => task.WakeAfter(NextAt(due.UnixMs).Pause!.Value));
        runner.On<WorkflowChanged>(changed =>
        {
            service.WakeWaiters(changed);
            task.WakeAfter(_workers.Interval);
        });
        runner.On<StateReplaced>(_ =>
        {
            service.Changes.RaiseAll();
            service.Sessions.Values.ToList().ForEach(session => session.Wake());
            task.Wake();
        });
        runner.On<PauseChanged>(_ =>
        {
            service.Sessions.Values.ToList().ForEach(session => session.Wake());
            task.Wake();
        });
        runner.On<LeadershipChanged>(changed =>
        {
            _leadership = changed;
            if (changed.IsSelf)
            {
                task.Wake();
            }
        });
    }

    private bool SendsNoReports(long worker) => service.Sessions.GetValueOrDefault(worker) is { SendsReports: false };

    private NextRun NextAt(long dueUnixMs) =>
        NextRun.At(_leadership is { IsSelf: true } ? dueUnixMs : long.MaxValue, service.Time, _workers.Interval);

    private async Task<NextRun> RunAsync(CancellationToken cancellation)
    {
        var keepEndedMs = service.Settings.KeepEndedMs;
        var duties = await service.AskAsync<WorkflowDuties>(new WorkflowDutiesQuery(keepEndedMs), Consistency.Local, cancellation);
        service.Counts = duties.Counts;
        if (service.IsPaused())
        {
            duties = duties with { DueUnixMs = long.MaxValue };
        }

        if (_leadership is { } leadership && !ReferenceEquals(leadership, _followed))
        {
            _followed = leadership;
            _workers.LeadershipChanged(leadership.IsSelf);
            _claims.LeadershipChanged(leadership.IsSelf);
        }

        var nowUnixMs = service.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var operations = _workers.Decide(duties.Workers, service.Sessions.ContainsKey, realTime.GetElapsedTime(0));
        operations.AddRange(_claims.Decide(duties, SendsNoReports, realTime.GetElapsedTime(0), nowUnixMs));
        if (_workers.IsLeader && duties.DueUnixMs <= nowUnixMs)
        {
            operations.Add(new AdvanceWorkflows(keepEndedMs));
        }

        if (operations.Count > 0)
        {
            (await service.SubmitAsync(operations, cancellation)).EnsureSuccess();
        }

        var isIdle = duties.Workers.Count == 0 && !(_workers.IsLeader && (duties.DueUnixMs != long.MaxValue || duties.HasClaims));
        return isIdle ? NextRun.WhenWoken : NextAt(duties.DueUnixMs);
    }
}
