using System.Runtime.CompilerServices;
using ActorCluster.Client;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Tables;

/// <summary>What the <see cref="TenantGuard"/> and the <see cref="SharedTableGuard"/> know of one context.</summary>
internal sealed class SpaceUse
{
    private static readonly ConditionalWeakTable<DbContext, SpaceUse> ByContext = [];

    /// <summary>Set by a table's query filter, which EF Core evaluates just before the query's command.</summary>
    public bool IsQueryPending { get; set; }

    /// <summary>The guard's own commands pass through the guard too.</summary>
    public bool IsChecking { get; set; }

    /// <summary>The scope that has passed the check. A pooled context gets a new ID for each lease.</summary>
    public (SpaceScope.Frame? Scope, DbContextId Context) Passed { get; set; }

    /// <summary>The lease of the context in which a projection of several spaces runs.</summary>
    public DbContextId? Projecting { get; set; }

    public static SpaceUse Of(DbContext db) => ByContext.GetOrCreateValue(db);

    public static SpaceUse? Find(DbContext db) => ByContext.TryGetValue(db, out var use) ? use : null;
}
