using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Tables.LocalFiles;

/// <summary>
/// The SQLite file of one context's local tables. Thread-safe. An instance keeps one file from its start to its stop:
/// <code>
/// start    FileChoice takes the file of this model if it is sound, and otherwise creates one beside the others
/// fill     the usual runners write the rows, and LocalFill keeps the instance unready until they have caught up once
/// later    LocalFill deletes the other files
/// </code>
/// The application's contexts open it read-only, so SQLite itself refuses their writes. Only <see cref="Database"/> lends out a context
/// that may write.
/// </summary>
/// <param name="context">The name of the application's context.</param>
/// <param name="folder">The instance's folder.</param>
/// <param name="choose">Chooses or creates the file.</param>
/// <param name="log">Gets a line for each deleted file.</param>
internal sealed class LocalFile(string context, LocalFolder folder, Func<ChosenFile> choose, ILogger log) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _writer = new(1);
    private volatile OpenFile? _open;

    /// <summary>The instance, whose reports tell its tables from those of the others.</summary>
    public required string Instance { get; init; }

    /// <summary>Whether the file has caught up with the events once, in this run or an earlier one.</summary>
    public bool IsFilled => Open.IsFilled;

    /// <summary>The connection string for the application's contexts.</summary>
    public string ForReading => Open.ForReading;

    /// <summary>The files that this one replaces.</summary>
    public List<LocalFileName> OldFiles => [.. folder.FilesOf(context).Except([Open.Name])];

    /// <summary>A failure is not remembered, so the workers' retries outlast a full disk.</summary>
    private OpenFile Open
    {
        get
        {
            lock (_gate)
            {
                return _open ??= new(choose());
            }
        }
    }

    /// <returns>Null for a database of the application's own.</returns>
    public static LocalFile? Of(DbContext db) => db.GetService<IDbContextOptions>().FindExtension<CoreOptionsExtension>()?.Interceptors
        ?.OfType<LocalConnections>().FirstOrDefault()?.File;

    public bool MayWrite(DbContext db) => db.Database.GetConnectionString() == Open.ForWriting;

    /// <summary>Dispose of the result before the context, which may return to a pool and serve a request next.</summary>
    public ConnectionLoan LendTo(DbContext db) => new(db, Open.ForWriting, afterwards: Open.ForReading);

    /// <summary>SQLite would make a second writer poll, and block its thread meanwhile.</summary>
    public async Task<T> WriteInTurnAsync<T>(Func<Task<T>> transaction, CancellationToken cancellation)
    {
        await _writer.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            return await transaction().ConfigureAwait(false);
        }
        finally
        {
            _writer.Release();
        }
    }

    public async Task MarkFilledAsync(Database database, CancellationToken cancellation)
    {
        await WriteInTurnAsync(
            () => database.UseAsync(db => db.Database.ExecuteSqlRawAsync(FileChoice.MarkAsFilled, cancellation)), cancellation);
        Open.IsFilled = true;
    }

    public void DeleteOldFiles()
    {
        foreach (var old in folder.NoteCaughtUp(Open.Name))
        {
            old.Delete();
            log.LogInformation("Deleted {File}, which the local tables of {Context} no longer need", old.Path, context);
        }
    }

    /// <summary>Closes the pooled connections, without which Windows can delete the folder.</summary>
    public void Dispose()
    {
        foreach (var connectionString in _open is { } open ? [open.ForReading, open.ForWriting] : (string[])[])
        {
            using var connection = new SqliteConnection(connectionString);
            SqliteConnection.ClearPool(connection);
        }
    }

    /// <summary>Neither mode creates a file, so one that vanishes later is an error, and not an empty database.</summary>
    private sealed class OpenFile(ChosenFile chosen)
    {
        public LocalFileName Name => chosen.Name;

        public string ForReading { get; } = ConnectionStringOf(chosen.Name, SqliteOpenMode.ReadOnly);

        public string ForWriting { get; } = ConnectionStringOf(chosen.Name, SqliteOpenMode.ReadWrite);

        public bool IsFilled { get; set; } = chosen.IsFilled;

        private static string ConnectionStringOf(LocalFileName name, SqliteOpenMode mode) =>
            new SqliteConnectionStringBuilder { DataSource = name.Path, Mode = mode }.ToString();
    }
}
