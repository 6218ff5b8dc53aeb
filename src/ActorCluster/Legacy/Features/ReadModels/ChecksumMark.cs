using ActorCluster.ReadModels.Stores;
using Microsoft.Data.Sqlite;

namespace ActorCluster.Legacy.ReadModels;

/// <summary>
/// Shows that a file's checksums are current. Release 0.6.0 may have got such a file, and changed rows without their checksums.
/// The mark looks like the controls of an undeclared read model, so that release deletes it first.
/// </summary>
internal static class ChecksumMark
{
    public const string Name = "(checksums)";

    public static void Set(SqliteDatabase database) => database.Execute("INSERT OR IGNORE INTO _controls (name) VALUES ($0)", Name);

    public static bool IsSet(SqliteConnection connection)
    {
        using var table = new SqliteCommand("SELECT 1 FROM sqlite_master WHERE name = '_controls'", connection);
        using var row = new SqliteCommand($"SELECT 1 FROM _controls WHERE name = '{Name}'", connection);
        return table.ExecuteScalar() is not null && row.ExecuteScalar() is not null;
    }
}
