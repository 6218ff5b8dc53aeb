using System.Runtime.CompilerServices;
using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

/// <summary>One of a table's rows among the projections, and whether the aggregate's table has the witness.</summary>
internal sealed record ProgressRow(ProjectionRow Row, bool HasWitness);

/// <summary>
/// Reads the rows of <see cref="TableMarkers"/>. Every wait runs this, and building the query each time would cost more than the
/// database's work.
/// </summary>
internal static class ProgressQuery<T>
    where T : class
{
    private static readonly ConditionalWeakTable<IModel, Query> ByModel = [];

    private delegate IAsyncEnumerable<ProgressRow> Query(DbContext db, IReadOnlyList<string> names, string witness);

    public static async Task<List<ProgressRow>> RunAsync(DbContext db, TableMarkers markers, string witness, CancellationToken cancellation)
    {
        if (!ByModel.TryGetValue(db.Model, out var query))
        {
            query = ByModel.GetOrAdd(db.Model, Compile(SpaceColumn.NameIn(db.TypeOf<T>())));
        }

        List<ProgressRow> rows = [];
        await foreach (var row in query(db, markers.Names, witness).WithCancellation(cancellation).ConfigureAwait(false))
        {
            rows.Add(row);
        }

        return rows;
    }

    private static Query Compile(string? spaceColumn)
    {
        var compiled = EF.CompileAsyncQuery((
            DbContext db, string own, string erasures, string tenant, string check, string parked, string marker, string witness,
            string? space) => db.Set<ProjectionRow>().IgnoreQueryFilters().IgnoreAutoIncludes().AsNoTracking()
            .Where(row => row.Name == own || row.Name == erasures || row.Name == tenant || row.Name == check || row.Name == parked
                || row.Name == marker)
            .Select(row => new ProgressRow(row, db.Set<T>().Any(each => EF.Property<string>(each, AggregateModel.KeyHash) == witness
                && (spaceColumn == null || EF.Property<string>(each, spaceColumn) == space)))));
        return (db, names, witness) =>
            compiled(db, names[0], names[1], names[2], names[3], names[4], names[5], witness, SpaceScope.Current);
    }
}
