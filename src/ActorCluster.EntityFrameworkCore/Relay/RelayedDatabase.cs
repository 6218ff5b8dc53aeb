using System.Collections.Concurrent;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Relay;

/// <summary>
/// Refuses messages in a database that no relay reads, such as a tenant's own. A context with the relay's connection string and schema
/// passes at once. Any other may still reach the same table, by another user or host name, so the outbox's identity row decides.
/// </summary>
internal sealed class RelayedDatabase(Database database, ILogger log)
{
    /// <summary>Bounds the memory if connection strings hold tokens that expire.</summary>
    private const int MaxKnown = 1000;

    private readonly ConcurrentDictionary<Address, bool> _accepted = [];
    private readonly ConcurrentDictionary<Site, bool> _relayed = [];

    /// <summary>Spares the first message the wait for a new context.</summary>
    public void Accept(DbContext ofRelay) => _accepted[AddressOf(ofRelay)] = true;

    /// <exception cref="InvalidOperationException">No relay reads the context's database.</exception>
    public void Require(DbContext db) => RequireAddressAsync(db, CancellationToken.None).GetAwaiter().GetResult();

    /// <summary>A connection interceptor can choose the database as the connection opens, so such a context is asked each time.</summary>
    /// <exception cref="InvalidOperationException">No relay reads the context's database.</exception>
    public Task RequireForSaveAsync(DbContext db, bool isAsync, CancellationToken cancellation)
    {
        var interceptors = db.GetService<IDbContextOptions>().FindExtension<CoreOptionsExtension>()?.Interceptors ?? [];
        return interceptors.OfType<IDbConnectionInterceptor>().Any()
            ? RequireIdentityAsync(db, isAsync, cancellation)
            : RequireAddressAsync(db, cancellation);
    }

    private static Address AddressOf(DbContext db)
    {
        var table = db.TypeOf<OutboxRow>();
        return new(db.Database.GetConnectionString(), table.GetSchema(), table.GetTableName());
    }

    /// <summary>Opens the connection as the caller's save would, because an interceptor may handle only one of the two ways.</summary>
    private static async Task<Site> ReadAsync(DbContext db, bool isAsync, CancellationToken cancellation)
    {
        if (isAsync)
        {
            await db.Database.OpenConnectionAsync(cancellation).ConfigureAwait(false);
        }
        else
        {
            db.Database.OpenConnection();
        }

        try
        {
            var identities = db.Rows<OutboxIdentityRow>().Select(row => (Guid?)row.Identity);
            var identity = await identities.SingleOrDefaultAsync(cancellation).ConfigureAwait(false);
            var connection = db.Database.GetDbConnection();
            var isFile = Path.IsPathFullyQualified(connection.DataSource ?? "") && File.Exists(connection.DataSource);
            return new(isFile ? connection.DataSource! : connection.Database, isFile, identity);
        }
        finally
        {
            await db.Database.CloseConnectionAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Runs as the relay does: without the caller's request, tenant and ambient transaction.</summary>
    private static Task<T> DetachedAsync<T>(Func<Task<T>> work)
    {
        using (ExecutionContext.SuppressFlow())
        {
            return Task.Run(work);
        }
    }

    private static void Remember<T>(ConcurrentDictionary<T, bool> known, T added)
        where T : notnull
    {
        if (known.Count >= MaxKnown)
        {
            known.Clear();
        }

        known[added] = true;
    }

    private async Task RequireAddressAsync(DbContext db, CancellationToken cancellation)
    {
        var address = AddressOf(db);
        if (_accepted.ContainsKey(address))
        {
            return;
        }

        if (address != await DetachedAsync(() => database.UseAsync(own => Task.FromResult(AddressOf(own)))).ConfigureAwait(false))
        {
            await RequireIdentityAsync(db, isAsync: true, cancellation).ConfigureAwait(false);
        }

        Remember(_accepted, address);
    }

    private async Task RequireIdentityAsync(DbContext db, bool isAsync, CancellationToken cancellation)
    {
        var found = await ReadAsync(db, isAsync, cancellation).ConfigureAwait(false);
        if (_relayed.ContainsKey(found))
        {
            return;
        }

        var own = await DetachedAsync(() => database.UseAsync(each => ReadAsync(each, isAsync, cancellation))).ConfigureAwait(false);
        if (found.Identity is null && found.Name == own.Name)
        {
            // The relay may be about to create the row. In a file, the caller's transaction could block that.
            if (own.IsFile)
            {
                return;
            }

            var identity = await DetachedAsync(() => new OutboxTable(database).GetIdentityAsync(cancellation)).ConfigureAwait(false);
            own = own with { Identity = identity };
            found = await ReadAsync(db, isAsync, cancellation).ConfigureAwait(false);
        }

        Judge(found, own);
        Remember(_relayed, found);
    }

    /// <summary>Only a relay creates an identity. The same identity in a database of another name comes from a copy.</summary>
    private void Judge(Site found, Site own)
    {
        if (found.Identity is null || (found.Identity == own.Identity && found.Name != own.Name))
        {
            throw new InvalidOperationException(
                $"no relay reads the outbox of this {database.Name} in database '{found.Name}', so its messages would never be sent. "
                + $"This host's relay reads the context of a new scope, in database '{own.Name}'. "
                + "Each database or schema needs a context type or a host of its own, with AddOutbox");
        }

        if (found.Identity != own.Identity)
        {
            log.LogWarning(
                "This host's relay does not read the outbox of {Context} in database '{Database}'. Its messages wait for another relay",
                database.Name, found.Name);
        }
    }

    private readonly record struct Address(string? Connection, string? Schema, string? Table);

    /// <param name="Name">The database's name, or its file's path.</param>
    /// <param name="IsFile">Whether the name is a path.</param>
    /// <param name="Identity">Null if no relay has ever run there.</param>
    private readonly record struct Site(string Name, bool IsFile, Guid? Identity);
}

/// <summary>Checks the database again at the save, because a context's connection can change after a message was added.</summary>
internal sealed class RelayedDatabaseInterceptor(RelayedDatabase relayed) : SaveChangesInterceptor
{
    public override InterceptionResult<int> SavingChanges(DbContextEventData eventData, InterceptionResult<int> result)
    {
        RequireAsync(eventData.Context, isAsync: false, CancellationToken.None).GetAwaiter().GetResult();
        return result;
    }

    public override async ValueTask<InterceptionResult<int>> SavingChangesAsync(
        DbContextEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default)
    {
        await RequireAsync(eventData.Context, isAsync: true, cancellationToken).ConfigureAwait(false);
        return result;
    }

    private Task RequireAsync(DbContext? db, bool isAsync, CancellationToken cancellation) =>
        UnsavedRows.Find(db)?.Last is null ? Task.CompletedTask : relayed.RequireForSaveAsync(db!, isAsync, cancellation);
}
