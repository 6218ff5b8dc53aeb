using System.Text;
using ActorCluster.Core.Workflows.Circuits;
using ActorCluster.Core.Workflows.Flow;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Dispatch;

/// <summary>At the end of an operation, decides which worker gets which item. The <see cref="Dispatcher"/> records each move.</summary>
internal sealed class WorkPlacement(Dispatcher work, Backlog backlog, OrderedDictionary<WorkKey, WorkItem> ready, IWorkOwners owners)
{
    private const int ReclassifiedPerEntry = 1000;

    /// <summary>The workers that get nothing new in this operation, so that an item can run alone on them.</summary>
    private readonly HashSet<WorkerSlots> _reserved = [];

    /// <summary>False only if no worker declares a version.</summary>
    private bool _hasVersions;

    public void WorkersChanged() => _hasVersions = work.Workers.Any(each => each.DeclaresVersions);

    /// <summary>Places the items that run alone, and those that flow control orders.</summary>
    public void Begin()
    {
        PlaceLoners();
        EnqueueControlled();
        if (backlog.IsControlled)
        {
            PlaceBacklog();
        }
    }

    /// <summary>Gives queued items to a worker's free slots.</summary>
    public void Fill(WorkerSlots worker)
    {
        while (!backlog.IsControlled && backlog.Queues.NextFor(worker, CanTake) is { } item)
        {
            var next = work.Circuits.ProbesNewest(worker, QueueName.Of(item)) ? backlog.NewestBehind(item) : item;
            work.Lease(work.Detach(next), worker);
        }
    }

    /// <summary>Leases or queues the items that the operation has made ready.</summary>
    public void Finish()
    {
        foreach (var item in ready.Values)
        {
            Place(item);
        }

        ready.Clear();
        _reserved.Clear();
    }

    /// <summary>An item that must run alone gets an idle worker, or else reserves the one that is nearest to being idle.</summary>
    private void PlaceLoners()
    {
        foreach (var item in ReadyLoners())
        {
            work.Enqueue(work.Detach(item));
        }

        foreach (var loner in backlog.Queues.Loners())
        {
            // A worker that the last operation has reserved may be free now.
            work.ReviewQueues();
            if (work.Limits.HoldOf(loner) is not null)
            {
                continue;
            }

            var queue = QueueName.Of(loner);
            var worker = work.Serving(queue).Where(each => !_reserved.Contains(each) && each.Admits(queue)).MinBy(each => each.Count);
            if (worker is { Count: 0 })
            {
                work.Lease(work.Detach(loner), worker);
            }
            else if (worker is not null)
            {
                _reserved.Add(worker);
            }
        }
    }

    private List<WorkItem> ReadyLoners()
    {
        List<WorkItem> loners = [];
        foreach (var item in ready.Values)
        {
            if (item.RunsAlone)
            {
                loners.Add(item);
            }
        }

        return loners;
    }

    /// <summary>If a ready item has a limit, or a key or priority and a rival, the backlog decides the order of all.</summary>
    private void EnqueueControlled()
    {
        var hasRivals = ready.Count > 1 || backlog.Queues.Count > 0;
        var isControlled = false;
        foreach (var item in ready.Values)
        {
            isControlled |= (hasRivals && item.Flow != FlowClass.Default) || work.Limits.Find(item) is not null;
        }

        if (isControlled)
        {
            ready.Values.ToList().ForEach(work.Enqueue);
            ready.Clear();
        }
    }

    private void PlaceBacklog()
    {
        var reclassified = 0;
        while (true)
        {
            if (reclassified < ReclassifiedPerEntry && backlog.Unclassified is { } early)
            {
                reclassified++;
                work.Enqueue(work.Detach(early) with { Flow = owners.Reclassify(early), IsReclassified = true });
            }
            else if (backlog.Next(HasRoomFor) is { } next)
            {
                PlaceQueued(next);
            }
            else
            {
                break;
            }
        }

        if (reclassified == ReclassifiedPerEntry)
        {
            work.ContinueSoon();
        }
    }

    private void PlaceQueued(WorkItem first)
    {
        var queue = QueueName.Of(first);
        if (Array.Find(work.Workers, worker => work.Circuits.ProbesNewest(worker, queue) && CanTake(worker, queue)) is { } probing)
        {
            work.Lease(work.Detach(backlog.NewestBehind(first)), probing);
        }
        else
        {
            Place(work.Detach(first));
        }
    }

    private bool HasRoomFor(QueueName queue) => work.Workers.Any(worker => CanTake(worker, queue));

    private bool CanTake(WorkerSlots worker, QueueName queue)
    {
        var versionsMatter = queue.VersionRule == VersionRule.Preferred || (queue.VersionRule == VersionRule.Current && _hasVersions);
        return worker.CanTake(queue) && !_reserved.Contains(worker) && !work.Circuits.KeepsProbeFrom(worker, queue)
            && !(versionsMatter && VersionPreference.LeavesToOther(worker, queue, work.Serving(queue)));
    }

    private void Place(WorkItem item)
    {
        var queue = QueueName.Of(item);
        var able = Array.FindAll(work.Workers, worker => CanTake(worker, queue));
        if (able.Length == 0)
        {
            work.Enqueue(item);
            return;
        }

        work.Lease(item, able.Length == 1 ? able[0] : Choose(able, item));
    }

    private WorkerSlots Choose(WorkerSlots[] able, WorkItem item)
    {
        // Another worker may have the code or the version that one has lacked, so such an item tries the workers in turn.
        var untried = item.IsBlocked ? Array.Find(able, worker => !item.DroppedFrom.Contains(worker.Worker.Id)) : null;
        var refusals = item.Abandons + item.Drops;
        if (item.IsRetry && refusals == 0)
        {
            // A worker that fails at once is always the least busy.
            return able.MinBy(worker => worker.GateOf(item.Kind, item.Name)?.Circuit.LastFailure ?? 0)!;
        }

        // Under a light load, the first worker would get each call, and another's circuit would never close.
        if (refusals == 0 && Array.Find(able, each => each.GateOf(item.Kind, item.Name)?.Circuit.Stage == CircuitStage.Probing) is { } due)
        {
            return due;
        }

        // Rendezvous hashing: an instance stays with the worker that has its live execution, unless that one is full or gone.
        if (refusals == 0 && !item.IsBlocked && owners.IsOfLongInstance(item))
        {
            return able.MaxBy(worker => StableId.Of(Encoding.UTF8.GetBytes($"{worker.Worker.Id} {item.Key.Id}")))!;
        }

        return untried ?? (refusals > 0
            ? able[(int)(refusals % able.Length)]
            : able.Aggregate((best, next) => next.IsLessBusyThan(best, item.Kind) ? next : best));
    }
}
