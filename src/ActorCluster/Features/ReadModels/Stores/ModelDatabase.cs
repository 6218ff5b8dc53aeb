using System.Data.Common;
using ActorCluster.ReadModels.Controls;
using ActorCluster.ReadModels.Projecting;

namespace ActorCluster.ReadModels.Stores;

/// <summary>
/// A connection that writes tables of read models. Statements have $0, $1, … for their values, and run within <see cref="Write"/>.
/// </summary>
internal abstract class ModelDatabase : IDisposable
{
    public abstract bool IsPostgres { get; }

    /// <summary>Does some work in one transaction.</summary>
    public abstract void Write(Action work);

    public T Read<T>(Func<T> work)
    {
        T result = default!;
        Write(() => result = work());
        return result;
    }

    /// <returns>How many rows the statement has changed.</returns>
    public abstract int Execute(string sql, params ReadOnlySpan<object?> values);

    /// <summary>The first value that a query gives; null for none.</summary>
    public abstract object? Ask(string sql, params ReadOnlySpan<object?> values);

    public abstract List<object?[]> Rows(string sql, params ReadOnlySpan<object?> values);

    /// <summary>The first column of a query's rows.</summary>
    public List<string> Names(string sql, params ReadOnlySpan<object?> values) => Rows(sql, values).ConvertAll(row => (string)row[0]!);

    /// <summary>Hands the transaction to an application's class, which cannot commit it.</summary>
    public abstract void Lend(bool mayCreate, Action<ProjectionTables> work);

    /// <summary>Whether the database has failed, and not the statement.</summary>
    public abstract bool IsOwnFailure(Exception cause);

    /// <summary>The stored rows with the keys of these.</summary>
    public abstract List<object?[]> Find(TableShape table, List<object?[]> keys);

    /// <summary>The distinct values of a column of the primary key, which are read page by page.</summary>
    public IEnumerable<object> ValuesOf(TableShape table, int column)
    {
        const int PageRows = 50_000;
        var name = List(table, [column]);
        var (select, order) = ($"SELECT DISTINCT {name} FROM {NameOf(table)}", $"ORDER BY {name} LIMIT {PageRows}");
        for (var page = Rows($"{select} {order}"); page.Count > 0; page = Rows($"{select} WHERE {name} > $0 {order}", page[^1][0]))
        {
            foreach (var row in page)
            {
                yield return row[0]!;
            }
        }
    }

    /// <summary>Writes rows whose keys differ.</summary>
    public abstract void Upsert(TableShape table, List<object?[]> rows);

    public abstract void Delete(TableShape table, int[] columns, List<object?[]> rows);

    /// <summary>Tables and views, the oldest first. No other connection makes or drops one until the transaction ends.</summary>
    public abstract List<(string Name, string Kind)> AllTables();

    public abstract void Dispose();

    public void Create(TableShape table, int[][] indexes)
    {
        var columns = table.Columns.Select(
            (column, i) => $"{NameOf(column.Name)} {TypeOf(column.Type)}{(table.Key.Contains(i) ? " NOT NULL" : "")}");
        Execute($"CREATE TABLE {NameOf(table)} ({string.Join(", ", columns)}, PRIMARY KEY ({List(table, table.Key)}))");
        ReplaceIndexes(table, [], indexes);
    }

    public void ReplaceIndexes(TableShape table, int[][] present, int[][] indexes)
    {
        var prefix = $"_index_{Digest.Short(table.Name)}_";
        var kept = present.TakeWhile((index, i) => i < indexes.Length && index.SequenceEqual(indexes[i])).Count();
        for (var i = kept; i < present.Length; i++)
        {
            Execute($"DROP INDEX IF EXISTS {prefix}{i}");
        }

        foreach (var (i, index) in indexes.Index().Skip(kept))
        {
            Execute($"CREATE INDEX {prefix}{i} ON {NameOf(table)} ({List(table, index)})");
        }
    }

    /// <exception cref="ProjectionException">Another read model has the table.</exception>
    public virtual void MakeRoomFor(string table, string model)
    {
        if (AllTables().Exists(each => each.Name.Equals(table, StringComparison.OrdinalIgnoreCase))
            && Ask("SELECT model FROM _tables WHERE lower(name) = lower($0)", table) is string owner)
        {
            throw new ProjectionException($"table {table} is one of read model {owner}: give read model {model} another", null);
        }
    }

    /// <summary>The tables and views of a read model that exist, the oldest first.</summary>
    public List<(string Name, string Kind)> TablesOf(string model)
    {
        var owned = Names("SELECT name FROM _tables WHERE model = $0", model).ToHashSet();
        return AllTables().FindAll(table => owned.Contains(table.Name));
    }

    /// <summary>Drops the tables of a read model, and its position.</summary>
    public void Drop(string model)
    {
        Drop(TablesOf(model));
        Execute("DELETE FROM _tables WHERE model = $0", model);
        Execute("DELETE FROM _projections WHERE name = $0", model);
        Execute("DELETE FROM _skipped WHERE name = $0", model);
        Execute("DELETE FROM _controls WHERE name = $0", model + ModelRecord.StartSuffix);
    }

    /// <summary>
    /// Drops the old tables of a read model, and the outdated ones of others whose names it takes. Those are then built in place: two
    /// read models that exchange names would wait for each other.
    /// </summary>
    public void DropReplacedBy(ModelRecord built)
    {
        Drop(built.Name);
        foreach (var other in ModelRecord.Parse(Rows(ModelRecord.Select)).Where(other => other.Tables.Any(IsTaken)))
        {
            if (ModelControl.Find(this, other.Name, locks: true) is { IsPaused: false, Declaration: var wanted }
                && other.Cluster == built.Cluster && wanted.Hash != other.Declaration.Hash && !IsTaken(wanted.ToSettings()?.Table))
            {
                Drop(other.Name);
            }
        }

        bool IsTaken(string? table) => built.Tables.Contains(table, StringComparer.OrdinalIgnoreCase);
    }

    public static string Quote(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    protected static ProjectionException DropOfOther(string table) =>
        new($"its Create drops {table}, which it has not made. It needs no DROP: the node drops its earlier tables", null);

    protected abstract void Drop(List<(string Name, string Kind)> tables);

    protected virtual string NameOf(string declared) => Quote(declared);

    protected virtual string NameOf(TableShape table) => NameOf(table.Name);

    protected abstract string TypeOf(string declared);

    protected string List(TableShape table, int[] columns) => string.Join(", ", columns.Select(i => NameOf(table.Columns[i].Name)));

    protected string UpsertOf(TableShape table, string rows)
    {
        var updates = table.All.Except(table.Key).Select(i => NameOf(table.Columns[i].Name)).Select(name => $"{name} = excluded.{name}");
        return $"INSERT INTO {NameOf(table)} ({List(table, table.All)}) {rows} ON CONFLICT ({List(table, table.Key)}) DO "
            + (table.Key.Length == table.All.Length ? "NOTHING" : $"UPDATE SET {string.Join(", ", updates)}");
    }

    public static List<object?[]> RowsOf(DbCommand command)
    {
        using var reader = command.ExecuteReader();
        List<object?[]> rows = [];
        while (reader.Read())
        {
            rows.Add(RowOf(reader));
        }

        return rows;
    }

    public static object?[] RowOf(DbDataReader reader)
    {
        var row = new object?[reader.FieldCount];
        for (var i = 0; i < row.Length; i++)
        {
            row[i] = reader.GetValue(i) is var value and not DBNull ? value : null;
        }

        return row;
    }
}
