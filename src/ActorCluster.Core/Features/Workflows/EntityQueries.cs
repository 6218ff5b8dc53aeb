using System.Buffers.Text;
using System.Text;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Workflows;

internal sealed record EntityInfo(string Id, long UpdatedUnixMs, long Backlog, string? LockedBy, bool HasState, string? State)
{
    /// <summary>What its messages wait for, and its parked signals. Empty unless the query asks for waits.</summary>
    public IReadOnlyList<Wait> Waits { get; init; } = [];

    public FailedSignals? Dropped { get; init; }

    public static EntityInfo Of(IStoreReader rows, Entity entity, bool withState) => new(
        entity.Id,
        entity.UpdatedUnixMs,
        entity.Backlog,
        entity.LockedBy?.Id,
        entity.HasState,
        withState ? rows.Payload(entity.Id, PayloadSlot.EntityState)?.Data : null)
    {
        Dropped = withState ? entity.Dropped : null,
    };
}

internal sealed record EntityPage(IReadOnlyList<EntityInfo> Entities, string? Next) : QueryResult;

/// <summary>Gives a page with the entity, or an empty one.</summary>
internal sealed record EntityQuery(string Id, bool WithState) : RuleQuery
{
    public WaitDepth? Waits { get; init; }

    /// <summary>What an entity waits for may take its whole mailbox to find.</summary>
    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) =>
        (Waits is null ? Read(context.Store) : new DeferredResult(context.Store, rows => (Read(rows), null)), null);

    private EntityPage Read(IStoreReader rows)
    {
        var items = Waits is null ? null : new ItemWaits(rows, Waits.HidesOthers);

        // An entity that has nothing but a parked signal has no row.
        var found = WorkflowRows.Entity(rows, Id) ?? (items?.ParkedOf(Id).Any() == true ? new Entity(Id) : null);
        if (found is null)
        {
            return new([], Next: null);
        }

        var info = EntityInfo.Of(rows, found, WithState);
        return new([items is null ? info : info with { Waits = items.Of(found, Waits!.Shown) }], Next: null);
    }
}

/// <summary>Lists entities by ID.</summary>
internal sealed record EntitiesQuery(int Limit) : RuleQuery
{
    public string IdPrefix { get; init; } = "";

    public long UpdatedFromUnixMs { get; init; }

    public long UpdatedToUnixMs { get; init; } = long.MaxValue;

    public bool WithState { get; init; }

    /// <summary>Whether to list entities that have only messages or a lock.</summary>
    public bool WithStateless { get; init; }

    /// <summary>Whether each entity has its most serious wait.</summary>
    public bool WithWaits { get; init; }

    public bool OnlyLocked { get; init; }

    public string? After { get; init; }

    public override (QueryResult? Result, Rejection? Rejection) Ask(RuleContext context) => Base64Url.IsValid(After)
        ? (new DeferredResult(context.Store, rows => (Read(rows), null)), null)
        : (null, InstanceListing.BadToken);

    private EntityPage Read(IStoreReader rows)
    {
        var (after, scanned, bytes) = (Base64Url.DecodeFromChars(After), 0, 0L);
        var items = WithWaits ? new ItemWaits(rows, hidesOthers: false) : null;
        List<EntityInfo> page = [];
        foreach (var row in InstanceListing.RowsAfter(rows, WorkflowTables.Entities, IdPrefix, after))
        {
            if (page.Count >= Math.Max(1, Limit) || bytes >= InfoReader.PageBytes || ++scanned > InstanceListing.MaxScanned)
            {
                return new(page, Base64Url.EncodeToString(after));
            }

            after = row.Key;
            var entity = Entity.Decode(Encoding.UTF8.GetString(row.Key), row.Value);
            if (Matches(entity))
            {
                var info = EntityInfo.Of(rows, entity, WithState);
                page.Add(items is null ? info : info with { Waits = items.Of(entity, most: 1) });
                bytes += InfoReader.SizeOf(entity.Id, page[^1].State);
            }
        }

        return new(page, null);
    }

    private bool Matches(Entity entity) => (entity.HasState || WithStateless) && (!OnlyLocked || entity.LockedBy is not null)
        && entity.UpdatedUnixMs >= UpdatedFromUnixMs && entity.UpdatedUnixMs <= UpdatedToUnixMs;
}
