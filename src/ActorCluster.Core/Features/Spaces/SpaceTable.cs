using System.Text;
using ActorCluster.Core.Overload;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Spaces;

/// <summary>The plan in the default log's store.</summary>
internal static class SpaceTable
{
    /// <summary>Name → <see cref="Space"/>.</summary>
    private static readonly Table Spaces = new(208);

    /// <summary>A member's name → nothing.</summary>
    private static readonly Table Draining = new(209);

    /// <summary>The name of a space that was deleted and not created again → its <see cref="Space.TenantSinceUnixMs"/>, unless 0.</summary>
    private static readonly Table Deleted = new(211);

    /// <summary>Name → <see cref="RateLimit"/>.</summary>
    private static readonly Table RateLimits = new(213);

    public static Space? Find(IStoreReader store, string name) => store.Get(Spaces, KeyOf(name)) is { } row ? Read(store, row) : null;

    public static int Count(IStoreReader store) => store.Rows(Spaces, [], []).Count();

    public static SpacePlan Plan(IStoreReader store) => new(
        [.. store.Rows(Spaces, [], []).Select(row => Read(store, row.Value))],
        [.. store.Rows(Draining, [], []).Select(row => new NodeId(Encoding.UTF8.GetString(row.Key)))],
        store.Rows(Deleted, [], []).Select(row => Encoding.UTF8.GetString(row.Key)).ToHashSet(StringComparer.Ordinal));

    /// <summary>The <see cref="Space.TenantSinceUnixMs"/> of the next space of a name.</summary>
    /// <param name="context">The default log's.</param>
    /// <param name="name">The name.</param>
    /// <param name="savedAtUnixMs">When the space's data was saved under this name; null if it begins empty or with other data.</param>
    public static long NextTenantOf(RuleContext context, string name, long? savedAtUnixMs) => LastTenantOf(context.Store, name) switch
    {
        null => 0,
        { } last when savedAtUnixMs >= last => last,
        { } last => Math.Max(context.NowUnixMs, last + 1),
    };

    public static PlanChanged Put(RuleContext context, Space space)
    {
        context.Store.Put(Spaces, KeyOf(space.Name), SpaceCoding.Row(space).Span);
        context.Store.Delete(Deleted, KeyOf(space.Name));
        return Changed(context);
    }

    public static PlanChanged PutRateLimit(RuleContext context, string name, RateLimit limit)
    {
        var row = new RecordWriter();
        row.Numbers(limit.WritesPerSecond, limit.BytesPerSecond);
        context.Store.Put(RateLimits, KeyOf(name), row.Written.Span);
        return Changed(context);
    }

    public static PlanChanged Delete(RuleContext context, string name)
    {
        var tenant = new RecordWriter();
        if (LastTenantOf(context.Store, name) is > 0 and var since)
        {
            tenant.Number(since);
        }

        context.Open<PauseTable>().Set(name, isPaused: false);
        context.Store.Delete(Spaces, KeyOf(name));
        context.Store.Delete(RateLimits, KeyOf(name));
        context.Store.Put(Deleted, KeyOf(name), tenant.Written.Span);
        return Changed(context);
    }

    public static PlanChanged SetDraining(RuleContext context, string member, bool isDraining)
    {
        if (isDraining)
        {
            context.Store.Put(Draining, KeyOf(member), []);
        }
        else
        {
            context.Store.Delete(Draining, KeyOf(member));
        }

        return Changed(context);
    }

    private static Space Read(IStoreReader store, byte[] row)
    {
        var space = SpaceCoding.Read(row);
        if (store.Get(RateLimits, KeyOf(space.Name)) is not { } limit)
        {
            return space;
        }

        var reader = new CompactReader(limit);
        return space with { RateLimit = new(reader.Number(), reader.Number()) };
    }

    /// <summary>Null if no space has had the name.</summary>
    private static long? LastTenantOf(IStoreReader store, string name) => store.Get(Deleted, KeyOf(name)) switch
    {
        null => Find(store, name)?.TenantSinceUnixMs,
        [] => 0,
        var row => new CompactReader(row).Number(),
    };

    private static PlanChanged Changed(RuleContext context)
    {
        context.Notify(PlanChanged.Instance);
        return PlanChanged.Instance;
    }

    private static byte[] KeyOf(string name) => Encoding.UTF8.GetBytes(name);
}
