using System.Collections;
using ActorCluster.Client;
using ActorCluster.Client.Messages;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>The statements on an aggregate's table, for the rows of the current space.</summary>
internal sealed class AggregateRows<T>(DbContext db)
    where T : class
{
    private const long Stale = 0;

    private IQueryable<T> All
    {
        get
        {
            var space = SpaceScope.Current;
            var column = SpaceColumn.NameIn(db.TypeOf<T>());
            return column is null ? db.Rows<T>() : db.Rows<T>().Where(row => EF.Property<string>(row, column) == space);
        }
    }

    /// <summary>The keys whose rows lack one of these events.</summary>
    public async Task<List<string>> FindBehindAsync(IReadOnlyList<Event> events, CancellationToken cancellation)
    {
        var rows = await SourcesOf(events.Select(each => each.Key).Distinct().Select(ErasureList.HashOf)).ToListAsync(cancellation);
        var offsets = rows.ToDictionary(row => row.Key, row => row.Offset);
        return [.. events.Where(each => each.Offset > offsets.GetValueOrDefault(each.Key)).Select(each => each.Key).Distinct()];
    }

    /// <summary>The keys whose rows are from before their erasure.</summary>
    public async Task<List<string>> FindErasedAsync(IReadOnlyList<ErasedStream> erased, CancellationToken cancellation)
    {
        var versions = erased.ToDictionary(each => each.KeyHash, each => each.Version);
        var rows = await SourcesOf(versions.Keys).ToListAsync(cancellation);
        return [.. rows.Where(row => row.Version < versions[ErasureList.HashOf(row.Key)]).Select(row => row.Key)];
    }

    public Task<List<string>> FindStaleAsync(int limit, CancellationToken cancellation) => All
        .Where(row => EF.Property<long>(row, AggregateModel.Offset) == Stale)
        .OrderBy(row => EF.Property<long>(row, AggregateModel.Offset))
        .Select(row => EF.Property<string>(row, AggregateModel.Key))
        .Take(limit).ToListAsync(cancellation);

    public Task<int> MarkStaleAsync(long afterOffset, CancellationToken cancellation) => All
        .Where(row => EF.Property<long>(row, AggregateModel.Offset) > afterOffset)
        .ExecuteUpdateAsync(set => set.SetProperty(row => EF.Property<long>(row, AggregateModel.Offset), Stale), cancellation);

    public Task DeleteAllAsync(CancellationToken cancellation) => All.ExecuteDeleteAsync(cancellation);

    /// <summary>Never reads the old rows, which an earlier version of the class may have written. Call it in a transaction.</summary>
    public async Task ReplaceAsync(IReadOnlyList<LoadedStream<T?>> streams, long offset, CancellationToken cancellation)
    {
        // The hash tells apart keys that a collation takes for equal.
        var keys = streams.Select(stream => stream.Key).ToList();
        await WhereIn(WithHashes(keys.Select(ErasureList.HashOf)), AggregateModel.Key, keys).ExecuteDeleteAsync(cancellation);
        foreach (var stream in streams.Where(stream => stream.State is not null))
        {
            RefuseSubclasses(stream.Key, stream.State!);
            var entry = db.Entry(stream.State!);
            RefuseChangingConstructor(entry.Metadata, stream.State!);
            if (entry.State != EntityState.Detached)
            {
                // Immutable aggregates can share an object, such as a static Empty.
                await db.SaveChangesAsync(cancellation);
                db.ChangeTracker.Clear();
                entry = db.Entry(stream.State!);
            }

            entry.Property(AggregateModel.Key).CurrentValue = stream.Key;
            entry.Property(AggregateModel.KeyHash).CurrentValue = ErasureList.HashOf(stream.Key);
            entry.Property(AggregateModel.Version).CurrentValue = stream.Version;
            entry.Property(AggregateModel.Offset).CurrentValue = offset;
            db.Add(stream.State!);
        }

        await db.SaveChangesAsync(cancellation);
    }

    /// <summary>A query passes the stored members to the constructor, which would change them a second time.</summary>
    private static void RefuseChangingConstructor(IEntityType entity, T state)
    {
        if (entity.ConstructorBinding is not ConstructorBinding { ParameterBindings.Count: > 0 } binding
            || binding.ParameterBindings.Any(parameter => parameter.ConsumedProperties is not [{ FieldInfo: not null }]))
        {
            return;
        }

        var fields = binding.ParameterBindings.Select(parameter => parameter.ConsumedProperties[0].FieldInfo!).ToArray();
        var copy = binding.Constructor.Invoke(Array.ConvertAll(fields, field => field.GetValue(state)));
        if (fields.Any(field => field.GetValue(state) is IComparable stored && !stored.Equals(field.GetValue(copy))))
        {
            throw new InvalidOperationException(
                $"the constructor of {entity.ClrType.Name} changes its arguments, so queries would return wrong values: "
                + "add a private constructor without parameters");
        }
    }

    /// <summary>EF Core would store only the members of the base class.</summary>
    private void RefuseSubclasses(string key, T state)
    {
        var entity = db.Model.FindEntityType(state.GetType()) ?? throw new InvalidOperationException(
            $"stream '{key}' is a {state.GetType().Name}, which the model lacks: add model.Entity<{state.GetType().Name}>()");
        foreach (var nested in entity.GetComplexProperties().Where(each => each.ComplexType.ClrType.IsClass))
        {
            var value = nested.PropertyInfo?.GetValue(state);
            var items = value as IEnumerable ?? new[] { value };
            if (items.OfType<object>().FirstOrDefault(item => item.GetType() != nested.ComplexType.ClrType) is { } other)
            {
                throw new InvalidOperationException(
                    $"{nested.Name} of stream '{key}' holds a {other.GetType().Name}, which its column cannot store: "
                    + $"make {nested.ComplexType.ClrType.Name} abstract, and give it a [JsonDerivedType] for each subclass");
            }
        }
    }

    private IQueryable<T> WithHashes(IEnumerable<string> hashes) => WhereIn(All, AggregateModel.KeyHash, [.. hashes.Distinct()]);

    /// <summary>SQLite gets the list as one parameter, because the time to bind a parameter grows with their number.</summary>
    private IQueryable<T> WhereIn(IQueryable<T> rows, string column, List<string> values) =>
        db.Database.ProviderName == "Microsoft.EntityFrameworkCore.Sqlite"
            ? rows.Where(row => EF.Parameter(values).Contains(EF.Property<string>(row, column)))
            : rows.Where(row => values.Contains(EF.Property<string>(row, column)));

    private IQueryable<Source> SourcesOf(IEnumerable<string> hashes) => WithHashes(hashes).Select(row => new Source(
        EF.Property<string>(row, AggregateModel.Key),
        EF.Property<long>(row, AggregateModel.Version),
        EF.Property<long>(row, AggregateModel.Offset)));

    private sealed record Source(string Key, long Version, long Offset);
}
