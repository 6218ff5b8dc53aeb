using Microsoft.Data.Sqlite;

namespace ActorCluster.Shared;

/// <summary>Discards a damaged copy of the shared data before a node uses it, if other members can fill a new one.</summary>
internal static class SharedRepair
{
    /// <summary>Returns whether it has moved the file to <see cref="SharedParts.DamagedFile"/>.</summary>
    public static bool PutAsideIfDamaged(SharedParts parts)
    {
        if (!parts.Settings.Repair.IsAutomatic || !parts.HasOtherMembers || !DiskPath.Exists(parts.File) || !IsDamaged(parts.File))
        {
            return false;
        }

        // SQLite discards a write-ahead log that has no database, so a crash between the two moves is harmless.
        DiskNames.Move(parts.File, parts.DamagedFile, overwrite: true);
        if (DiskPath.Exists($"{parts.File}-wal"))
        {
            DiskNames.Move($"{parts.File}-wal", $"{parts.DamagedFile}-wal", overwrite: true);
        }

        DiskNames.Delete($"{parts.File}-shm");
        DiskFlush.FlushFolder(parts.Settings.DataDirectory);
        return true;
    }

    /// <summary>Treats a deleted copy like a damaged one, so that the new copy counts only once the other members have filled it.</summary>
    public static void RecordLoss(SharedParts parts)
    {
        if (parts.HasOtherMembers)
        {
            CreateMarker(parts, parts.DamagedFile);
        }
    }

    /// <summary>Call this when the copy exists, and before it acknowledges a write.</summary>
    public static void RecordUse(SharedParts parts) => CreateMarker(parts, parts.UsedFile);

    private static void CreateMarker(SharedParts parts, string path)
    {
        OwnerOnly.OpenFile(path, FileMode.OpenOrCreate).Dispose();
        DiskFlush.FlushFolder(parts.Settings.DataDirectory);
    }

    private static bool IsDamaged(string path)
    {
        try
        {
            using var file = new SharedFile(path);
            file.CheckPages();
            file.Read();
            return false;
        }
        catch (FormatException)
        {
            return true;
        }
        catch (SqliteException cause) when (SqliteDamage.IsReportedBy(cause))
        {
            return SqliteDamage.IsConfirmed(path);
        }
    }
}
