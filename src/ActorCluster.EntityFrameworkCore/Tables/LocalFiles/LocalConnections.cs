using System.Data.Common;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace ActorCluster.EntityFrameworkCore.Tables.LocalFiles;

/// <summary>
/// Points the application's connections at the local file. The file's name depends on the model, and the model on the context's options,
/// so those have only a placeholder.
/// </summary>
internal sealed class LocalConnections(Lazy<LocalFile> file) : DbConnectionInterceptor, ISaveChangesInterceptor
{
    public const string Unopened = $"Data Source={Placeholder};Mode=ReadOnly";

    private const string Placeholder = "actorcluster-local-tables";

    public LocalFile File => file.Value;

    /// <summary>Otherwise queries would read one database while the tables fill another.</summary>
    /// <exception cref="InvalidOperationException">A later registration or <c>OnConfiguring</c> names a database.</exception>
    public static void RequireNoOtherDatabase(DbContext db)
    {
        if (RelationalOptionsExtension.Extract(db.GetService<IDbContextOptions>()).ConnectionString != Unopened)
        {
            throw new InvalidOperationException(
                $"{db.GetType().Name} has local tables, and a connection string too: remove that, or call AddAggregateTables instead");
        }
    }

    /// <summary>For code that opens the connection itself, such as Dapper.</summary>
    public override DbConnection ConnectionCreated(ConnectionCreatedEventData eventData, DbConnection result)
    {
        Point(result);
        return result;
    }

    public override InterceptionResult ConnectionOpening(DbConnection connection, ConnectionEventData eventData, InterceptionResult result)
    {
        Point(connection);
        return result;
    }

    public override ValueTask<InterceptionResult> ConnectionOpeningAsync(
        DbConnection connection, ConnectionEventData eventData, InterceptionResult result, CancellationToken cancellationToken = default) =>
        new(ConnectionOpening(connection, eventData, result));

    /// <summary>SQLite would refuse the write too, but could not say why.</summary>
    public InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result)
    {
        var db = eventData.Context!;
        if (File.MayWrite(db) || !db.ChangeTracker.HasChanges())
        {
            return result;
        }

        throw new InvalidOperationException(
            $"{db.GetType().Name} has local tables, whose file is filled from the events and can be replaced at any start. Only a "
            + "projection may write to it: append an event instead, or keep these rows in a database of your own");
    }

    public ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default) =>
        new(SavingChanges(eventData, result));

    private void Point(DbConnection connection)
    {
        if (connection is SqliteConnection { DataSource: Placeholder })
        {
            connection.ConnectionString = File.ForReading;
        }
    }
}
