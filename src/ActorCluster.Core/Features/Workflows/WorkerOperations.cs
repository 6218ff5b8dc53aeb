using ActorCluster.Core.Legacy.Workflows;
using ActorCluster.Core.Services;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rules;

namespace ActorCluster.Core.Workflows;

/// <summary>Registers a worker.</summary>
internal sealed record ConnectWorker(Worker Worker) : WorkflowOperation
{
    public static int Register(WorkflowStore workflows, Worker worker)
    {
        if (workflows.Work.FindWorker(worker.Id) is not { } known)
        {
            workflows.Work.Save(worker with { ConnectedUnixMs = workflows.NowUnixMs });
            workflows.Blocked.Wake();
            TakeBackRetention(workflows, worker);
            return 1;
        }

        SecondRegistration.Apply(workflows.Work, known, worker);
        return 0;
    }

    protected override int Change(WorkflowStore workflows) => Register(workflows, Worker);

    /// <summary>A worker of no named service declares nothing, so an earlier build's period would outlive that build.</summary>
    private static void TakeBackRetention(WorkflowStore workflows, Worker worker)
    {
        if (worker.KeepCompletedMs == 0 && KeptWorkflows.Read(workflows.Store).PeriodsMs.Count > 0)
        {
            var own = worker.Filters.Where(each => each.Kind == WorkKind.Turn);
            new KeepWorkflows([.. own.Select(each => new ServedName(NameKind.Workflow, worker.Hub, each.Name))], PeriodMs: 0)
                .Apply(workflows.Context);
        }
    }
}

/// <summary>A worker's stream has ended. It has not received the leases after <paramref name="LastSentLease"/>.</summary>
internal sealed record DisconnectWorker(long Id, long LastSentLease) : WorkflowOperation
{
    /// <summary>Whether the node or the worker has ended the stream on purpose, so that the activities probably still run.</summary>
    public bool IsOrderly { get; init; }

    protected override int Change(WorkflowStore workflows)
    {
        if (workflows.Work.FindWorker(Id) is not { Worker.IsClosed: false } worker)
        {
            return 0;
        }

        workflows.Redelivery.Close(worker, LastSentLease, IsOrderly);
        return 1;
    }
}

/// <summary>A worker finishes its items and takes no more. Once it has stopped, the rest go elsewhere without using an attempt.</summary>
internal sealed record StopWorker(long Id, bool HasStopped) : WorkflowOperation
{
    protected override int Change(WorkflowStore workflows)
    {
        var worker = workflows.Work.FindWorker(Id);
        if (HasStopped)
        {
            if (worker is not null)
            {
                workflows.Redelivery.Release(worker);
            }

            // These outlast the worker's row.
            workflows.Work.Overruns.EndAfter(Id, lease: 0);
            workflows.Declarations.Withdraw([Id]);
        }
        else if (worker is not null)
        {
            workflows.Work.Save(worker.Worker with { IsStopping = true });
        }

        return worker is null ? 0 : 1;
    }
}

/// <summary>A worker reports on the activities that it runs. Unknown tokens are ignored.</summary>
/// <param name="Heartbeats">The attempts whose code has sent a heartbeat.</param>
/// <param name="Detached">The attempts that go on although their stream or their lease has ended. They are kept for a while.</param>
internal sealed record ConfirmAttempts(IReadOnlyList<WorkToken> Heartbeats, IReadOnlyList<WorkToken> Detached) : WorkflowOperation
{
    /// <summary>Workers report each second, so this outlasts an election and a change of node.</summary>
    public const long HoldMs = 15_000;

    protected override int Change(WorkflowStore workflows)
    {
        var now = workflows.NowUnixMs;
        workflows.Work.Overruns.Renew(Detached);
        return Update(Heartbeats, lease => lease with { HeartbeatUnixMs = now })
            + Update(Detached, lease => lease with { HeldUntilUnixMs = Math.Max(lease.HeldUntilUnixMs, now + HoldMs) });

        int Update(IReadOnlyList<WorkToken> tokens, Func<WorkItem, WorkItem> change)
        {
            var leases = tokens.Select(workflows.Work.Find).OfType<WorkItem>().Where(each => each.Kind == WorkKind.Activity).ToList();
            leases.ForEach(lease => workflows.Work.Update(change(lease)));
            return leases.Count;
        }
    }
}

/// <summary>A node confirms that it runs, so that the leader does not expire its workers.</summary>
internal sealed record RenewWorkers(string Node) : WorkflowOperation
{
    protected override int Change(WorkflowStore workflows)
    {
        List<Worker> own = [.. workflows.Work.Workers.Select(each => each.Worker).Where(each => each.Node == Node && !each.IsClosed)];
        own.ForEach(worker => workflows.Work.Save(worker with { Renewals = worker.Renewals + 1 }));
        return own.Count;
    }
}

/// <summary>The leader has seen no renewal for too long. It has no effect if there is one after all.</summary>
internal sealed record ExpireWorker(long Id, long Renewals) : WorkflowOperation
{
    protected override int Change(WorkflowStore workflows)
    {
        if (workflows.Work.FindWorker(Id) is not { } worker || worker.Worker.Renewals != Renewals)
        {
            return 0;
        }

        workflows.Redelivery.Expire(worker);
        return 1;
    }
}

/// <summary>Does what is due at the entry's time. <paramref name="KeepEndedMs"/> is the node's setting; 0 for ever.</summary>
internal sealed record AdvanceWorkflows(long KeepEndedMs) : WorkflowOperation
{
    protected override int Change(WorkflowStore workflows) => WorkflowTimes.Advance(workflows, KeepEndedMs);
}
