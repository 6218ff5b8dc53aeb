using System.Text;
using ActorCluster.Core.Records;
using ActorCluster.Core.Services;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Dispatch;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows.Rules;

/// <summary>
/// Purges ended instances after their period. A service can declare one for its completed and canceled instances, and any other has the
/// node's <c>keep-ended</c>. Each period has a sweep, which follows the ended instances at that distance, and so needs no index of its own.
/// <code>
/// a (30 days) and b (90 days) end together   the sweep of 30 days purges a and passes b; that of 90 days purges b
/// c (30 days) has a problem                  the sweep spares it, and a timer looks at it again each day
/// a period changes                           all sweeps begin again at the oldest instance
/// </code>
/// </summary>
internal sealed class InstanceRetention(WorkflowStore workflows)
{
    /// <summary>Bounds the time for which one sweep holds up other entries.</summary>
    private const int InstancesPerEntry = 500;

    private const long MinuteMs = 60_000;
    private const long DayMs = 86_400_000;

    private readonly TimerQueue _spared = new(workflows.Store, WorkflowTables.Spared);

    private IStore Store => workflows.Store;

    private bool SparesNothing => workflows.Context.Earlier.PurgesEveryEndedInstance;

    public long DueUnixMs(long keepEndedMs)
    {
        if (SparesNothing)
        {
            return (keepEndedMs > 0 ? workflows.Instances.Ended.NextDueUnixMs + keepEndedMs : null) ?? long.MaxValue;
        }

        var rules = new Rules(keepEndedMs, KeptWorkflows.Read(Store));
        var ofSweeps = (SweepsUnder(rules) ?? rules.NewSweeps()).Select(DueUnixMsOf);
        return ofSweeps.Append(_spared.NextDueUnixMs ?? long.MaxValue).Min();
    }

    /// <summary>Returns how many instances it has purged.</summary>
    public int Advance(long keepEndedMs)
    {
        if (SparesNothing)
        {
            var ended = keepEndedMs > 0 ? workflows.Instances.Ended.Due(workflows.NowUnixMs - keepEndedMs, InstancesPerEntry) : [];
            return ended.Sum(each => workflows.Lifecycle.Purge(Encoding.UTF8.GetString(each.Id), isRecursive: false));
        }

        var rules = new Rules(keepEndedMs, KeptWorkflows.Read(Store));
        var sweeps = SweepsUnder(rules);
        if (sweeps is null)
        {
            Restart();
            sweeps = rules.NewSweeps();
        }

        var count = 0;
        foreach (var timer in _spared.Due(workflows.NowUnixMs, InstancesPerEntry))
        {
            _spared.Remove(timer.DueUnixMs, timer.Id);
            count += Expire(timer.Id, rules, onlyPeriodMs: null);
        }

        foreach (var sweep in sweeps)
        {
            var due = Ahead(sweep).TakeWhile(each => each.DueUnixMs + sweep.PeriodMs <= workflows.NowUnixMs);
            foreach (var ended in due.Take(InstancesPerEntry).ToList())
            {
                sweep.FromUnixMs = ended.DueUnixMs;
                sweep.FromId = [.. ended.Id, 0];
                count += Expire(ended.Id, rules, sweep.PeriodMs);
            }
        }

        Save(rules, sweeps);
        return count;
    }

    /// <summary>Has the sweeps look at all ended instances again.</summary>
    public void Restart()
    {
        if (Store.Get(WorkflowTables.Sweeps, []) is not null)
        {
            Store.Delete(WorkflowTables.Sweeps, []);
            Store.DeletePrefix(WorkflowTables.Spared, []);
        }
    }

    /// <summary>A long period is rounded up to a minute, so that many instances share an entry.</summary>
    private long DueUnixMsOf(Sweep sweep)
    {
        var stepMs = Math.Clamp(sweep.PeriodMs / 1000, 1, MinuteMs);
        return Ahead(sweep).Select(next => (next.DueUnixMs + sweep.PeriodMs + stepMs - 1) / stepMs * stepMs).FirstOrDefault(long.MaxValue);
    }

    private IEnumerable<StoredTimer> Ahead(Sweep sweep) => workflows.Instances.Ended.From(sweep.FromUnixMs, sweep.FromId);

    /// <summary>A spared instance may have been purged, rewound or replaced since. A sweep then meets it at its new end.</summary>
    private int Expire(byte[] id, Rules rules, long? onlyPeriodMs)
    {
        if (WorkflowRows.Instance(Store, Encoding.UTF8.GetString(id)) is not { } instance || !instance.Status.IsEnded())
        {
            return 0;
        }

        var periodMs = rules.PeriodMsOf(instance, Store);
        if (periodMs == 0 || periodMs != (onlyPeriodMs ?? periodMs) || instance.EndedUnixMs + periodMs > workflows.NowUnixMs)
        {
            return 0;
        }

        if (MustStay(instance, periodMs, isDeclared: rules.DeclaredMsOf(instance, Store) is not null))
        {
            _spared.Add(workflows.NowUnixMs + Math.Clamp(periodMs, MinuteMs, DayMs), id);
            return 0;
        }

        return workflows.Lifecycle.Purge(instance.Id, isRecursive: false);
    }

    /// <summary>
    /// A declared period spares a parent while any child remains, because a forgetting finds children through it. It also yields to a
    /// connected worker that wants more, because the build that declared it may have been rolled back.
    /// </summary>
    private bool MustStay(Instance instance, long periodMs, bool isDeclared) =>
        InstanceRemoval.ObstacleOf(Store, instance, countsFailure: !instance.Earlier.PurgesOpenFailures) is not null
        || InstanceRemoval.Below(Store, instance).Any(child => isDeclared || !child.Status.IsEnded())
        || (isDeclared && workflows.Work.Serving(QueueName.Of(Inboxes.TurnOf(instance)))
            .Any(each => each.Worker.KeepCompletedMs == 0 || each.Worker.KeepCompletedMs > periodMs));

    /// <summary>Null unless the stored sweeps have followed these rules.</summary>
    private Sweep[]? SweepsUnder(Rules rules)
    {
        var reader = new CompactReader(Store.Get(WorkflowTables.Sweeps, []));
        return !reader.IsAtEnd && reader.Number() == rules.KeepEndedMs && reader.Number() == rules.Declared.Edition
            ? reader.List(static (ref from) => new Sweep(from.Number()) { FromUnixMs = from.Number(), FromId = from.Bytes().ToArray() })
            : null;
    }

    private void Save(Rules rules, Sweep[] sweeps)
    {
        if (sweeps.Length == 0)
        {
            return;
        }

        var row = new RecordWriter();
        row.Numbers(rules.KeepEndedMs, rules.Declared.Edition);
        row.List(sweeps, static (to, sweep) =>
        {
            to.Numbers(sweep.PeriodMs, sweep.FromUnixMs);
            to.Bytes(sweep.FromId);
        });
        Store.Put(WorkflowTables.Sweeps, [], row.Written.Span);
    }

    /// <summary>The position of a period's next instance among the ended ones.</summary>
    private sealed record Sweep(long PeriodMs)
    {
        public long FromUnixMs { get; set; }

        public byte[] FromId { get; set; } = [];
    }

    private sealed record Rules(long KeepEndedMs, KeptWorkflows Declared)
    {
        public Sweep[] NewSweeps() => [.. Declared.PeriodsMs.Union([KeepEndedMs]).Where(ms => ms > 0).Select(ms => new Sweep(ms))];

        /// <summary>0 for ever.</summary>
        public long PeriodMsOf(Instance instance, IStoreReader rows) => DeclaredMsOf(instance, rows) ?? KeepEndedMs;

        public long? DeclaredMsOf(Instance instance, IStoreReader rows) => instance switch
        {
            { Status: WorkflowStatus.Completed } => Declared.PeriodMsOf(rows, instance.Hub, instance.Name, isCanceled: false),
            { Status: WorkflowStatus.Terminated, Cancel: not CancelStage.None } =>
                Declared.PeriodMsOf(rows, instance.Hub, instance.Name, isCanceled: true),
            _ => null,
        };
    }
}
