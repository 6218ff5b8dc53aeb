using ActorCluster.Client.Topics.Streams;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Tables.LocalFiles;

/// <param name="Name">A sound file with the tables of this build.</param>
/// <param name="IsFilled">Whether it has caught up with the events once.</param>
internal sealed record ChosenFile(LocalFileName Name, bool IsFilled);

/// <summary>
/// Finds the file that a build can go on with, or creates one. It deletes nothing. SQLite's <c>user_version</c> has a file's stage. It uses
/// the application's context, whose interceptors may register functions and collations that the tables need.
/// </summary>
/// <param name="db">A context that has not opened its connection.</param>
/// <param name="folder">The instance's folder.</param>
/// <param name="log">Gets the reason for each replacement.</param>
internal sealed class FileChoice(DbContext db, LocalFolder folder, ILogger log)
{
    public const string MarkAsFilled = "PRAGMA user_version = 2";

    private const string MarkAsCreated = "PRAGMA user_version = 1";
    private const int SqliteCorrupt = 11;
    private const int SqliteNotADatabase = 26;

    private readonly string _context = db.GetType().Name;

    private enum Stage
    {
        /// <summary>It is damaged, or its creation was interrupted.</summary>
        Unusable = 0,
        Created = 1,
        Filled = 2,
    }

    /// <param name="code">Everything beside the schema that decides the rows.</param>
    public ChosenFile Choose(IEnumerable<string> code)
    {
        var schema = db.Database.GenerateCreateScript();
        var fingerprint = ApplicationCode.HashOf([schema, .. code])[..LocalFileName.FingerprintLength];
        var files = folder.FilesOf(_context).OrderByDescending(file => file.Number).ToList();
        var match = files.Find(file => file.Context == _context && file.Fingerprint == fingerprint);
        var stage = match is null ? Stage.Unusable : Inspect(match);
        if (stage != Stage.Unusable)
        {
            return new(match!, IsFilled: stage == Stage.Filled);
        }

        if (match is null && files.Count > 0)
        {
            log.LogInformation("The model or the code of {Context} has changed, so a new file is filled from the events", _context);
        }

        var created = new LocalFileName(folder.Claim(), _context, fingerprint, (files.FirstOrDefault()?.Number ?? 0) + 1);
        Create(created, schema, files.Select(ReadAncestry).FirstOrDefault(row => row is not null));
        return new(created, IsFilled: false);
    }

    private Stage Inspect(LocalFileName file)
    {
        string? damage;
        try
        {
            using var loan = Connect(file, SqliteOpenMode.ReadWrite);
            var stage = (Stage)(long)Execute("PRAGMA user_version")!;
            damage = stage is Stage.Created or Stage.Filled ? (string?)Execute("PRAGMA quick_check(1)") : "it has no tables";
            if (damage == "ok")
            {
                return stage;
            }
        }
        catch (SqliteException error) when (error.SqliteErrorCode is SqliteCorrupt or SqliteNotADatabase)
        {
            damage = error.Message;
        }

        log.LogWarning("{File} is damaged, so a new file is filled from the events: {Damage}", file.Path, damage);
        return Stage.Unusable;
    }

    /// <summary>A new file must refuse an unrelated cluster as the old one would, or the old one's rows would be deleted for it.</summary>
    /// <returns>Null if the file has no readable record of its cluster.</returns>
    private ProjectionRow? ReadAncestry(LocalFileName file)
    {
        var name = DatabaseAncestry.RowNameOf(file.Context);
        try
        {
            using var loan = Connect(file, SqliteOpenMode.ReadWrite);

            // EF Core would log the query's failure in a damaged file as an error.
            using var command = db.Rows<ProjectionRow>().Where(row => row.Name == name).Select(row => row.Position).CreateDbCommand();
            var cluster = command.ExecuteScalar() as long?;
            return cluster is null ? null : new() { Name = DatabaseAncestry.RowNameOf(_context), Position = cluster.Value };
        }
        catch (SqliteException error)
        {
            log.LogDebug(error, "{File} does not tell its cluster", file.Path);
            return null;
        }
    }

    private void Create(LocalFileName file, string schema, ProjectionRow? ancestry)
    {
        // A write-ahead log of this name remains if only the database's own file was deleted.
        file.Delete();
        try
        {
            using var loan = Connect(file, SqliteOpenMode.ReadWriteCreate);
            Execute("PRAGMA journal_mode = WAL");
            Execute($"BEGIN; {schema}; COMMIT");
            if (ancestry is not null)
            {
                db.InsertDirectly(ancestry);
            }

            Execute(MarkAsCreated);
        }
        catch
        {
            // Each retry on a full disk would otherwise leave a further file.
            file.Delete();
            throw;
        }
    }

    private ConnectionLoan Connect(LocalFileName file, SqliteOpenMode mode)
    {
        var settings = new SqliteConnectionStringBuilder { DataSource = file.Path, Mode = mode, Pooling = false };
        var loan = new ConnectionLoan(db, settings.ToString(), afterwards: LocalConnections.Unopened);
        try
        {
            db.Database.OpenConnection();
            return loan;
        }
        catch
        {
            loan.Dispose();
            throw;
        }
    }

    private object? Execute(string sql)
    {
        using var command = db.Database.GetDbConnection().CreateCommand();
        command.CommandText = sql;
        return command.ExecuteScalar();
    }
}
