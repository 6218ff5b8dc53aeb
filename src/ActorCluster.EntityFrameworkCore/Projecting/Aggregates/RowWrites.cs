using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Metadata;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>Lets only a table's own contexts write its rows. Any other change would make a row differ from its stream.</summary>
internal sealed class RowWrites : ISaveChangesInterceptor
{
    /// <summary>The ID changes when a pool lends the context again.</summary>
    private static readonly ConditionalWeakTable<DbContext, StrongBox<DbContextId>> s_allowed = [];

    public static RowWrites Guard { get; } = new();

    public static void Allow(DbContext db) => s_allowed.AddOrUpdate(db, new(db.ContextId));

    public static bool IsAllowed(DbContext db) => s_allowed.TryGetValue(db, out var lease) && lease.Value == db.ContextId;

    public static InvalidOperationException RefusalOf(IReadOnlyEntityType entity) => new(
        $"the rows of {entity.ClrType.Name} are derived from its events, and cannot be changed through the context: "
        + "append an event, or erase the stream");

    public InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result)
    {
        var db = eventData.Context!;
        var changed = IsAllowed(db) ? null : db.ChangeTracker.Entries().FirstOrDefault(entry =>
            entry.State != EntityState.Unchanged && AggregateModel.TableOf(entry.Metadata) is not null);
        return changed is null ? result : throw RefusalOf(AggregateModel.TableOf(changed.Metadata)!);
    }

    public ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default) =>
        ValueTask.FromResult(SavingChanges(eventData, result));
}
