using ActorCluster.ReadModels.Controls;
using ActorCluster.ReadModels.Queries;
using ActorCluster.Settings;

namespace ActorCluster.ReadModels.Stores;

/// <summary>Read models in a node's own file. A rebuild fills a second file, where a class can use the same names for its tables.</summary>
internal sealed class SqliteStore(string file, IReadOnlyList<IReadModel> models) : IModelStore
{
    private readonly SqliteDatabase _live = new(file, models);
    private readonly Lock _copying = new();
    private string? _copy;

    public bool IsShared => false;

    public T Use<T>(Func<ModelDatabase, T> work) => _live.Read(() => work(_live));

    public ModelDatabase TryClaim(string model, Lane lane) => lane == Lane.Live
        ? _live
        : new SqliteDatabase(SqliteDatabase.NextFile(file, model), models) { Live = _live };

    public void Release(ModelDatabase claimed)
    {
        if (claimed != _live)
        {
            claimed.Dispose();
        }
    }

    /// <summary>SQLite flushes the main file at each checkpoint, so only the write-ahead log can lag.</summary>
    public void Flush(string model, long position)
    {
        using var log = File.Open($"{file}-wal", FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
        log.FlushToDisk();
    }

    public void Swap(ModelDatabase next, ModelRecord built)
    {
        next.Dispose();
        _live.WriteBeside(SqliteDatabase.NextFile(file, built.Name), () =>
        {
            ModelControl.RequireWanted(_live, built);
            _live.DropReplacedBy(built);
            var objects = _live.Rows(
                "SELECT type, name, sql FROM next.sqlite_master WHERE sql NOT NULL AND tbl_name COLLATE NOCASE IN "
                + "(SELECT name FROM next._tables) ORDER BY rowid").ToLookup(row => row[0] is "trigger");
            var kinds = _live.Rows("SELECT name, type, wr FROM pragma_table_list WHERE schema = 'next'").ToDictionary(row => row[0]!);

            // A virtual table makes its shadow tables itself. Triggers come last: they have fired already.
            foreach (var made in objects[false].Where(row => kinds.GetValueOrDefault(row[1]!)?[1] is not "shadow"))
            {
                _live.Execute((string)made[2]!);
            }

            foreach (var table in built.Tables.Where(table => kinds.GetValueOrDefault(table)?[1] is "table" or "shadow"))
            {
                Copy(table, isOfClass: built.Declaration.Json == "", hasRowIds: kinds[table][2] is 0L);
            }

            foreach (var trigger in objects[true])
            {
                _live.Execute((string)trigger[2]!);
            }

            if (kinds.ContainsKey("sqlite_sequence") && _live.Ask("SELECT 1 FROM next.sqlite_sequence") is not null)
            {
                _live.Execute("DELETE FROM main.sqlite_sequence WHERE name IN (SELECT name FROM next.sqlite_sequence)");
                _live.Execute("INSERT INTO main.sqlite_sequence SELECT * FROM next.sqlite_sequence");
            }

            built.Insert(_live);
        });
    }

    /// <summary>Copies the file before rows are dropped that cannot be built again. One copy serves all read models.</summary>
    /// <returns>The copy's path.</returns>
    public string KeepCopy(DateTimeOffset now)
    {
        lock (_copying)
        {
            if (_copy is null)
            {
                var copy = FormattableString.Invariant($"{file}.{now:yyyyMMddTHHmmss}Z.dropped");
                TablesFile.Copy(file, copy);
                _copy = copy;
            }

            return _copy;
        }
    }

    public void ClearNext(string model) => SqliteDatabase.DeleteFiles(SqliteDatabase.NextFile(file, model));

    public IQuerySession Query(SqlRequest request) => new SqliteQuery(file, request) { Damaged = _live.Suspect };

    /// <inheritdoc cref="SqliteDatabase.TryClearSuspicionAsync"/>
    public Task<bool> TryClearSuspicionAsync() => _live.TryClearSuspicionAsync();

    public void Dispose() => _live.Dispose();

    /// <summary>
    /// With <c>SELECT *</c> SQLite copies rows and indexes without decoding them. A class may rely on row IDs, which that loses.
    /// </summary>
    private void Copy(string table, bool isOfClass, bool hasRowIds)
    {
        var name = ModelDatabase.Quote(table);
        var names = _live.Names("SELECT name FROM pragma_table_info($0, 'next')", table).Select(ModelDatabase.Quote);
        var columns = string.Join(", ", hasRowIds ? names.Prepend("_rowid_") : names);
        _live.Execute($"DELETE FROM main.{name}");
        _live.Execute($"INSERT INTO main.{name} {(isOfClass ? $"({columns}) SELECT {columns}" : "SELECT *")} FROM next.{name}");
    }
}
