using ActorCluster.Core.Keys.Rows;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Keys;

/// <summary>
/// The time that leaders have counted for leases, and the leases' deadlines on it, so that a restart does not renew them. Leaders measure
/// it with monotonic clocks, and downtime is not counted. So it is never faster than real time, and no lease ends early.
/// <code>
/// 0  → stamp milliseconds    the clock
/// id → stamp milliseconds    a deadline, which a renewal voids
/// </code>
/// </summary>
/// <param name="Stamp">The newest grant or renewal with a recorded deadline.</param>
/// <param name="Ms">The counted time.</param>
internal readonly record struct LeaseClock(long Stamp, long Ms)
{
    public static readonly Table Table = new(200);

    public static LeaseClock Read(IStoreReader rows, long id = 0) =>
        FieldCoding.Decode(rows.Get(Table, new StoreKey().Number(id)) ?? [0, 0], (ref row) => new LeaseClock(row.Number(), row.Number()));

    /// <summary>All recorded deadlines, also those that a renewal has voided.</summary>
    public IEnumerable<LeaseRest> Rests(IStoreReader rows)
    {
        foreach (var (key, value) in rows.Rows(Table, [], []))
        {
            var reader = new CompactReader(value);
            if (new StoreKeyReader(key).Number() is var id and not 0)
            {
                yield return new(id, reader.Number(), reader.Number() - Ms);
            }
        }
    }

    public void Write(IStore store, long id = 0) => store.PutNumbers(Table, new StoreKey().Number(id), Stamp, Ms);
}

/// <summary>The time that a grant or renewal has left.</summary>
internal readonly record struct LeaseRest(long Id, long Stamp, long LeftMs);

/// <summary>Advances the <see cref="LeaseClock"/>, unless another entry has done so since the leader read it.</summary>
/// <param name="FromMs">The clock as the leader knew it.</param>
/// <param name="ElapsedMs">The time since the leader applied that value.</param>
/// <param name="Leases">Leases that have no recorded deadline yet, by stamp.</param>
internal sealed record AdvanceLeaseClock(long FromMs, long ElapsedMs, IReadOnlyList<LeaseRest> Leases) : RuleOperation
{
    public override string Subject => "the leases' clock";

    public override Rejection? Check(RuleContext context) =>
        LeaseClock.Read(context.Store).Ms == FromMs ? null : new(RejectionReason.Conflict, "the leases' clock has advanced meanwhile");

    public override OperationResult Apply(RuleContext context)
    {
        var clock = LeaseClock.Read(context.Store) with { Ms = FromMs + ElapsedMs };
        foreach (var (id, stamp, leftMs) in Leases.Where(rest => LeaseTable.Find(context.Store, rest.Id)?.Stamp == rest.Stamp))
        {
            new LeaseClock(stamp, clock.Ms + leftMs).Write(context.Store, id);
            clock = clock with { Stamp = Math.Max(clock.Stamp, stamp) };
        }

        clock.Write(context.Store);
        return new LeaseClockAdvanced(clock, Leases);
    }
}

internal sealed record LeaseClockAdvanced(LeaseClock Clock, IReadOnlyList<LeaseRest> Leases) : LocalResult;
