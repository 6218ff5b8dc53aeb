using System.Diagnostics;
using System.Text;
using Microsoft.Data.Sqlite;

namespace ActorCluster.Settings;

/// <summary>A node's own folder.</summary>
internal static class DataDirectory
{
    /// <summary>The file in a node's folder that the process has that runs it.</summary>
    public const string LockFile = "node.lock";

    public const string InUse = "is in use: another process runs this node; stop it first";

    private const string RefusalFile = "refused.txt";

    /// <summary>A node still closes its stores after its actor system has terminated, and a killed process takes a moment to end.</summary>
    private static readonly TimeSpan ClaimPatience = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Makes the folder and takes it for this process until the claim is disposed: two processes that both were this member would vote twice.
    /// </summary>
    /// <exception cref="SettingsException">It cannot be written, or another process has it.</exception>
    public static IDisposable Claim(NodeSettings settings)
    {
        var file = Path.Combine(settings.DataDirectory, LockFile);
        try
        {
            OwnerOnly.CreateFolder(settings.DataDirectory);
            return LockWhenFree(file);
        }
        catch (IOException cause) when (IsLocked(cause))
        {
            throw new SettingsException([new SettingsError("actorcluster.data-directory", settings.DataDirectory, InUse)]);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException && !IsDiskFull(cause))
        {
            var rule = $"must be a folder that can be written ({cause.Message})";
            throw new SettingsException([new SettingsError("actorcluster.data-directory", settings.DataDirectory, rule)]);
        }
    }

    /// <summary>
    /// Makes the log's file, where there is none, one that SQLite writes through a write-ahead log: a commit is then on the disk once it is said to be. With a rollback journal, SQLite's
    /// own choice, which Akka.Persistence.Sql leaves, a commit is the removal of a file, and a power failure may bring that back.
    /// </summary>
    /// <exception cref="SettingsException">It cannot be written.</exception>
    public static void MakeJournal(NodeSettings settings)
    {
        if (settings.Journal is { IsFile: false } or { IsSegments: true }
            || new FileInfo(JournalFile(settings.DataDirectory)) is { Exists: true, Length: > 0 })
        {
            return;
        }

        try
        {
            // SQLite gives its other files the mode of this one.
            OwnerOnly.OpenFile(JournalFile(settings.DataDirectory), FileMode.OpenOrCreate).Dispose();
            using var connection = new SqliteConnection($"{settings.Journal.ConnectionString};Pooling=False");
            connection.Open();
            using var command = connection.CreateCommand();
            command.CommandText = "PRAGMA journal_mode = WAL";
            command.ExecuteNonQuery();
        }
        catch (Exception cause) when (IsDiskFull(cause))
        {
            throw new IOException($"the disk of {settings.DataDirectory} is full or has failed: {cause.Message}", cause);
        }
        catch (Exception cause) when (cause is SqliteException or IOException or UnauthorizedAccessException)
        {
            var rule = $"must be a folder in which SQLite can write ({cause.Message})";
            throw new SettingsException([new SettingsError("actorcluster.data-directory", settings.DataDirectory, rule)]);
        }
    }

    /// <summary>Why this node must not use the data in its folder, if <see cref="Refuse"/> has said so; otherwise null.</summary>
    public static string? RefusalIn(NodeSettings settings) => RefusalIn(settings.DataDirectory);

    public static string? RefusalIn(string dataDirectory) =>
        Path.Combine(dataDirectory, RefusalFile) is var file && File.Exists(file) ? $"{File.ReadAllText(file).Trim()}. Then delete {file}" : null;

    /// <summary>Keeps this node from using its data at later starts, until a person has decided.</summary>
    /// <returns>The reason, and a warning if it could not be saved.</returns>
    public static string Refuse(NodeSettings settings, string reason)
    {
        try
        {
            using var file = File.Create(Path.Combine(settings.DataDirectory, RefusalFile));
            file.Write(Encoding.UTF8.GetBytes(reason + Environment.NewLine));
            file.FlushToDisk();
            return reason;
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return $"{reason}. Do not start it before: the next start would not be refused ({cause.Message})";
        }
    }

    /// <summary>Where a node or a replica keeps the segment files of its log.</summary>
    public static string JournalFolder(string dataDirectory) => Path.Combine(dataDirectory, "journal");

    /// <summary>Where a node keeps all its logs, if they are in SQLite.</summary>
    public static string JournalFile(string dataDirectory) => Path.Combine(dataDirectory, "journal.db");

    /// <summary>Where the log is kept, for messages.</summary>
    public static string JournalPlace(NodeSettings settings) =>
        settings.Journal.IsSegments ? $"folder {JournalFolder(settings.DataDirectory)}"
        : settings.Journal.IsFile ? $"database {JournalFile(settings.Replica?.NodeFolder ?? settings.DataDirectory)}"
        : settings.Journal.Provider;

    /// <summary>Where the snapshots of the state are kept.</summary>
    public static string SnapshotsFolder(NodeSettings settings) => SnapshotsFolder(settings.DataDirectory);

    public static string SnapshotsFolder(string dataDirectory) => Path.Combine(dataDirectory, "snapshots");

    /// <summary>Where the node's replicas of spaces have their folders.</summary>
    public static string SpacesFolder(string dataDirectory) => Path.Combine(dataDirectory, "spaces");

    /// <summary>Where the read models are kept: made from the log, and made again if it is lost.</summary>
    public static string ReadModelsFile(NodeSettings settings) => Path.Combine(settings.DataDirectory, "read-models.db");

    /// <summary>Where repeated calls of saga steps in C# are noted while they run.</summary>
    public static string SagaCallsFile(NodeSettings settings) => Path.Combine(settings.DataDirectory, "saga-calls");

    /// <summary>Where this node's copy of the shared data is kept.</summary>
    public static string SharedFile(NodeSettings settings) => Path.Combine(settings.DataDirectory, "shared.db");

    /// <summary>The log's size on this disk, with what its write-ahead log holds; 0 where it is in a database server.</summary>
    public static long JournalBytes(NodeSettings settings)
    {
        var segments = new DirectoryInfo(JournalFolder(settings.DataDirectory));
        var database = JournalFile(settings.DataDirectory);
        try
        {
            FileInfo[] files = settings.Journal.IsSegments ? segments.GetFiles() : [new(database), new($"{database}-wal")];
            return files.Where(file => file.Exists).Sum(file => file.Length);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return 0; // The folder is not there yet, or the journal reports its failure itself.
        }
    }

    private static FileStream LockWhenFree(string file)
    {
        for (var began = Stopwatch.GetTimestamp(); ; Thread.Sleep(20))
        {
            try
            {
                return OwnerOnly.OpenFile(file, FileMode.OpenOrCreate);
            }
            catch (IOException cause) when (IsLocked(cause) && Stopwatch.GetElapsedTime(began) < ClaimPatience)
            {
                // .NET has no call that waits for a file's lock.
            }
        }
    }

    /// <summary>EWOULDBLOCK on Linux and macOS, or a sharing violation on Windows.</summary>
    private static bool IsLocked(IOException cause) => cause.HResult is 11 or 35 or unchecked((int)0x80070020);

    /// <summary>No setting is wrong then, and a later start can succeed. 28 is ENOSPC.</summary>
    private static bool IsDiskFull(Exception cause) =>
        cause is IOException { HResult: 28 or unchecked((int)0x80070070) }
            or SqliteException { SqliteErrorCode: SQLitePCL.raw.SQLITE_FULL or SQLitePCL.raw.SQLITE_IOERR };
}
