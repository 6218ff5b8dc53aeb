using ActorCluster.Core.Keys;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Storage;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using ActorCluster.Replication.Requests;
using Akka.Actor;
using Operation = ActorCluster.Machine.Wire.Operation;

namespace ActorCluster.StateMachine;

/// <summary>Keeps this node's lease deadlines. While the node is leader, it proposes to end the leases that have expired.</summary>
/// <param name="view">Has the deadlines, and says whether this node leads.</param>
/// <param name="requests">Takes the proposals.</param>
/// <param name="log">Takes the proposals that need an agreed log format.</param>
/// <param name="scheduler">Provides the time.</param>
/// <param name="self">The state machine's actor, which receives <see cref="Look"/> while there are leases.</param>
internal sealed class LeaseExpiry(NodeView view, InFlightRequests requests, IReplica log, IScheduler scheduler, IActorRef self)
{
    public const long LeaseBytes = 256;

    private const int MaxEndedAtOnce = 2000;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    private readonly LeaseDeadlines _deadlines = view.LeaseDeadlines;
    private readonly List<Task> _proposed = [];
    private readonly LeaseAging _aging = new(view.LeaseDeadlines);
    private Task? _advancing;
    private bool _isLookDue;

    public void Applied(ApplyResult applied)
    {
        for (var i = 0; i < applied.Results.Count; i++)
        {
            if (applied.Results[i] is LeaseResult result)
            {
                Applied(result);
            }
            else if (applied.Results[i] is LeaseClockAdvanced advanced)
            {
                Applied(advanced);
            }
        }
    }

    public void Replaced(ReplicatedState state) => Change(now => _aging.Replaced(state.Context.Store, now));

    public void Elected()
    {
        // The grace period comes last, so that no recorded deadline shortens it.
        CatchUp();
        Change(_deadlines.Elected);
    }

    /// <summary>Takes over the deadlines that replayed entries have recorded.</summary>
    public void CatchUp()
    {
        if (_aging.IsBehind)
        {
            Change(_ => _aging.CatchUp());
        }
    }

    /// <summary>
    /// Each lease ends in its own entry, and so with its own revision. A lease whose entry fails is still due at the next check.
    /// </summary>
    /// <param name="applied">
    /// The term of the last applied entry. A new leader grants the leases a grace period only when it applies an entry of its own term, and
    /// must end none before that.
    /// </param>
    public void EndThoseDue(Term applied)
    {
        _isLookDue = false;
        _proposed.RemoveAll(proposal => proposal.IsCompleted);
        if (_proposed.Count == 0 && view.Member is { LeaderRules: not null } member && member.Term == applied)
        {
            _proposed.AddRange(_deadlines.Due(scheduler.HighResMonotonicClock).Take(MaxEndedAtOnce).Select(ProposeEndAsync));
            Change(ProposeAdvance);
        }

        LookLater();
    }

    private void Applied(LeaseResult result) => Change(now => _deadlines.Applied(result, now));

    private void Applied(LeaseClockAdvanced advanced) => Change(now => _aging.Applied(advanced, now));

    /// <summary>If the entry is refused, the next one counts its time.</summary>
    private void ProposeAdvance(TimeSpan now)
    {
        if (_advancing is not { IsCompleted: false } && _aging.Next(now) is { } advance)
        {
            _advancing = log.ExecuteAsync(CommandBytes.Of(scheduler.Now, TimeKinds.ToWire(advance)), CancellationToken.None);
        }
    }

    private Task ProposeEndAsync(KeyLease lease)
    {
        var ended = new LeaseRecord { Id = lease.Id, TtlSeconds = lease.TtlSeconds, Stamp = lease.Stamp };
        var expire = new Operation { Leases = new() { Expire = new() { Leases = { ended } } } };
        return requests.ExecuteAsync(CommandBytes.Of(scheduler.Now, expire), CancellationToken.None, isStrict: true);
    }

    private void Change(Action<TimeSpan> change)
    {
        lock (_deadlines)
        {
            change(scheduler.HighResMonotonicClock);
            view.Heap.Set(HeapKind.Leases, _deadlines.Count * LeaseBytes);
        }

        LookLater();
    }

    private void LookLater()
    {
        if (!_isLookDue && _deadlines.Count > 0)
        {
            _isLookDue = true;
            scheduler.ScheduleTellOnce(Interval, self, Look.Instance, self);
        }
    }

    /// <summary>It is time to check for expired leases.</summary>
    public sealed record Look : INoSerializationVerificationNeeded
    {
        public static readonly Look Instance = new();
    }
}
