using System.Globalization;
using System.Text;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace ActorCluster.ReadModels.Stores;

/// <content>Reads and writes many rows with one statement. It binds values itself, which spares a command and a reader for each.</content>
internal sealed partial class SqliteDatabase
{
    public override List<object?[]> Find(TableShape table, List<object?[]> keys)
    {
        if (keys.Count == 0)
        {
            return [];
        }

        var sql = $"SELECT {List(table, table.All)} FROM {Quote(table.Name)} WHERE ({List(table, table.Key)}) = ({Places(table.Key)})";
        List<object?[]> rows = [];
        ForEach(_connection!, sql, table.Key, keys, found => rows.Add(
            Array.ConvertAll(table.All, i => ValueOf(found, i, table.Columns[i].Type))));
        return rows;
    }

    public override void Upsert(TableShape table, List<object?[]> rows) =>
        ForEach(_connection!, UpsertOf(table, $"VALUES ({Places(table.All)})"), table.All, rows);

    public override void Delete(TableShape table, int[] columns, List<object?[]> rows) =>
        ForEach(_connection!, $"DELETE FROM {Quote(table.Name)} WHERE ({List(table, columns)}) = ({Places(columns)})", columns, rows);

    public static string Places(int[] columns) => string.Join(", ", columns.Select(_ => "?"));

    /// <summary>Runs a statement with some columns of each row.</summary>
    public static void ForEach(
        SqliteConnection connection, string sql, int[] columns, List<object?[]> rows, Action<sqlite3_stmt>? found = null)
    {
        if (rows.Count == 0)
        {
            return;
        }

        var handle = connection.Handle!;
        SqliteException.ThrowExceptionForRC(raw.sqlite3_prepare_v2(handle, sql, out var prepared), handle);
        using var statement = prepared;
        foreach (var row in rows)
        {
            for (var i = 0; i < columns.Length; i++)
            {
                SqliteException.ThrowExceptionForRC(Bind(statement, i + 1, row[columns[i]]), handle);
            }

            var result = raw.sqlite3_step(statement);
            SqliteException.ThrowExceptionForRC(result, handle);
            if (result == raw.SQLITE_ROW)
            {
                found!(statement);
            }

            raw.sqlite3_reset(statement);
        }
    }

    /// <summary>The nearest double: a cast can miss it by a bit if the number has many zeros at its end.</summary>
    public static double Nearest(decimal number) => double.Parse(
        number.ToString(CultureInfo.InvariantCulture), CultureInfo.InvariantCulture);

    protected override string TypeOf(string declared) => declared == "DECIMAL" ? "REAL" : declared;

    /// <summary>The shortest text of a double is the decimal that it was made of.</summary>
    private static decimal Exact(double number) =>
        decimal.Parse(number.ToString(CultureInfo.InvariantCulture), NumberStyles.Float, CultureInfo.InvariantCulture);

    private static int Bind(sqlite3_stmt statement, int place, object? value) => value switch
    {
        null => raw.sqlite3_bind_null(statement, place),
        string text => raw.sqlite3_bind_text(statement, place, text),
        long whole => raw.sqlite3_bind_int64(statement, place, whole),
        double real => raw.sqlite3_bind_double(statement, place, real),
        decimal exact => raw.sqlite3_bind_double(statement, place, Nearest(exact)),
        _ => raw.sqlite3_bind_blob(statement, place, (byte[])value),
    };

    private static object? ValueOf(sqlite3_stmt statement, int column, string type) => type switch
    {
        _ when raw.sqlite3_column_type(statement, column) == raw.SQLITE_NULL => null,
        "TEXT" => Encoding.UTF8.GetString(raw.sqlite3_column_blob(statement, column)),
        "INTEGER" => raw.sqlite3_column_int64(statement, column),
        "REAL" => raw.sqlite3_column_double(statement, column),
        "DECIMAL" => Exact(raw.sqlite3_column_double(statement, column)),
        _ => raw.sqlite3_column_blob(statement, column).ToArray(),
    };
}
