using System.Globalization;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates;

internal enum RowMatch
{
    /// <summary>The row is as expected, or is rightly absent.</summary>
    Same,

    Missing,
    Surplus,
    Changed,

    /// <summary>The row has another version of its stream.</summary>
    OtherVersion,

    /// <summary>The row is marked as stale or parked.</summary>
    Marked,

    /// <summary>The row has members in other tables, or is in a database that is not supported.</summary>
    Uncompared,
}

/// <summary>How a stream's stored row relates to the expected one.</summary>
internal sealed record RowDifference(StreamRow Expected, RowMatch Match)
{
    /// <summary>The changed members, with a text such as "5 -> 0".</summary>
    public IReadOnlyList<(string Member, string Change)> Changes { get; init; } = [];

    /// <summary>Why an uncompared row could not be loaded either.</summary>
    public string? Obstacle { get; init; }
}

/// <summary>
/// Compares streams' expected rows, or their absence, with the stored ones. It only reads. The database compares the values in the
/// columns' own types, so rounding makes no difference, and a row that an earlier class has written is never turned into an object.
/// </summary>
internal sealed class RowComparison<T>
    where T : class
{
    private const char Separator = '\u001f';
    private const int MaxShownLength = 60;

    private readonly Dictionary<Type, List<RowColumn?>> _members = [];

    /// <summary>The members whose columns are left out, because a migration has yet to add or change them.</summary>
    public SortedSet<string> Unmigrated { get; } = new(StringComparer.Ordinal);

    public async Task<List<RowDifference>> CompareAsync(DbContext db, List<StreamRow> expected, CancellationToken cancellation)
    {
        var stored = await new AggregateRows<T>(db).FindAsync(expected.Select(row => row.Key), cancellation);
        var results = expected.ToDictionary(row => row.Key, row => new RowDifference(row, MatchOf(row, stored.GetValueOrDefault(row.Key))));
        var present = expected.Where(row => row.State is not null && results[row.Key].Match == RowMatch.Same);
        foreach (var rows in present.GroupBy(row => row.State!.GetType()).ToList())
        {
            var members = MembersOf(db, rows.Key);
            foreach (var row in members.Contains(null) ? rows : Enumerable.Empty<StreamRow>())
            {
                results[row.Key] = new(row, RowMatch.Uncompared);
            }

            List<RowColumn> columns = [.. members.OfType<RowColumn>().Where(column => !Unmigrated.Contains(column.Property))];
            foreach (var some in columns.Count == 0 ? [] : rows.Chunk(RowSql.RowsPerStatement(db, columns.Count + 3)))
            {
                foreach (var changed in await FindChangedAsync(db, columns, some, cancellation))
                {
                    results[changed.Expected.Key] = changed;
                }
            }
        }

        return [.. results.Values];
    }

    /// <summary>Fills <see cref="Unmigrated"/>. A table that compares in order to write does not call it, and fails instead.</summary>
    public async Task SkipUnmigratedAsync(DbContext db, CancellationToken cancellation)
    {
        var columns = db.TypeOf<T>().GetDerivedTypesInclusive().SelectMany(type => MembersOf(db, type.ClrType)).OfType<RowColumn>()
            .DistinctBy(column => column.Name).ToList();
        if (columns.Count == 0)
        {
            return;
        }

        var stored = await TypesOfAsync(db, $"SELECT * FROM {TableOf(db)} WHERE 1 = 0", cancellation);
        var casts = columns.Select(column => $"CAST(NULL AS {column.Mapping.StoreType}) AS {Quote(db, column.Name)}");
        var declared = Providers.IsPostgres(db)
            ? await TypesOfAsync(db, $"SELECT {string.Join(", ", casts)}", cancellation)
            : columns.ToDictionary(column => column.Name, column => column.Mapping.StoreType.Split('(')[0]);
        Unmigrated.UnionWith(columns
            .Where(column => !declared[column.Name].Equals(stored.GetValueOrDefault(column.Name), StringComparison.OrdinalIgnoreCase))
            .Select(column => column.Property));
    }

    private static RowMatch MatchOf(StreamRow expected, RowSource? stored) => stored switch
    {
        null => expected.State is null ? RowMatch.Same : RowMatch.Missing,
        { Offset: <= 0 } => RowMatch.Marked,
        _ when stored.Version != expected.Version => RowMatch.OtherVersion,
        _ => expected.State is null ? RowMatch.Surplus : RowMatch.Same,
    };

    private static string Quote(DbContext db, string name) => db.GetService<ISqlGenerationHelper>().DelimitIdentifier(name);

    private static string TableOf(DbContext db) =>
        db.GetService<ISqlGenerationHelper>().DelimitIdentifier(db.TypeOf<T>().GetTableName()!, db.TypeOf<T>().GetSchema());

    private static async Task<Dictionary<string, string>> TypesOfAsync(DbContext db, string query, CancellationToken cancellation)
    {
        await db.Database.OpenConnectionAsync(cancellation);
        await using var command = db.Database.GetDbConnection().CreateCommand();
        command.CommandText = query;
        await using var reader = await command.ExecuteReaderAsync(cancellation);
        return Enumerable.Range(0, reader.FieldCount).ToDictionary(reader.GetName, reader.GetDataTypeName);
    }

    /// <summary>The query joins the expected values to the table, and returns a text for each row that differs.</summary>
    private static async Task<IEnumerable<RowDifference>> FindChangedAsync(
        DbContext db, List<RowColumn> members, StreamRow[] rows, CancellationToken cancellation)
    {
        var keys = RowColumns.KeysOf(db.TypeOf<T>());
        List<RowColumn> columns = [.. members, .. keys];
        var terms = members.Select((column, index) => TermsOf(db, column, $"v.column{index + 2}")).ToList();
        var tuples = rows.Index().Select(row =>
            $"({row.Index}, {string.Join(", ", Enumerable.Range(row.Index * columns.Count, columns.Count).Select(at => $"@p{at}"))})");
        var join = keys.Select((column, index) => $"old_row.{Quote(db, column.Name)} = v.column{members.Count + index + 2}");
        var changes = terms.Select(term => $" || '{Separator}' || CASE WHEN {term.Differs} THEN {term.Change} ELSE '' END");
        var query = $"SELECT CAST(v.column1 AS TEXT){string.Concat(changes)} AS \"Value\" FROM (VALUES {string.Join(", ", tuples)}) AS v "
            + $"JOIN {TableOf(db)} AS old_row ON {string.Join(" AND ", join)} WHERE {string.Join(" OR ", terms.Select(t => t.Differs))}";
        await using var factory = db.Database.GetDbConnection().CreateCommand();
        var values = rows.SelectMany(row => columns.Select(column => (column.Mapping, Value: column.Read(row))))
            .Select(object (each, at) => each.Mapping.CreateParameter(factory, $"@p{at}", each.Value, nullable: true));
        var found = await db.Database.SqlQueryRaw<string>(RawSql.Escape(query), [.. values]).ToListAsync(cancellation);
        return found.Select(text => text.Split(Separator)).Select(fields =>
            new RowDifference(rows[int.Parse(fields[0], CultureInfo.InvariantCulture)], RowMatch.Changed)
            {
                Changes = [.. members.Select(column => column.Property).Zip(fields.Skip(1)).Where(each => each.Second.Length > 0)],
            });
    }

    /// <summary>A comparison as text needs no equality of the column's type. A cast to a limited text would cut the value.</summary>
    private static (string Differs, string Change) TermsOf(DbContext db, RowColumn column, string value)
    {
        var stored = $"old_row.{Quote(db, column.Name)}";
        var isText = column.Mapping.StoreType.StartsWith("character varying", StringComparison.OrdinalIgnoreCase)
            || column.Mapping.StoreType.StartsWith("varchar", StringComparison.OrdinalIgnoreCase);
        var expected = Providers.IsSqlite(db) || isText ? value : $"CAST({value} AS {column.Mapping.StoreType})";
        var differs = Providers.IsSqlite(db)
            ? $"{stored} IS NOT {expected} COLLATE BINARY"
            : $"CAST({stored} AS TEXT) COLLATE \"C\" IS DISTINCT FROM CAST({expected} AS TEXT)";
        return (differs, $"{Shown(stored)} || ' -> ' || {Shown(expected)}");

        string Shown(string term) => $"replace(substr(coalesce(CAST({term} AS TEXT){(Providers.IsSqlite(db) ? "" : " COLLATE \"C\"")}, "
            + $"'null'), 1, {MaxShownLength}), '{Separator}', ' ')";
    }

    private List<RowColumn?> MembersOf(DbContext db, Type type)
    {
        if (!_members.TryGetValue(type, out var members))
        {
            members = Providers.IsSupported(db) && db.Model.FindEntityType(type) is { } entity ? RowColumns.MembersOf(entity) : [null];
            _members[type] = members;
        }

        return members;
    }
}
