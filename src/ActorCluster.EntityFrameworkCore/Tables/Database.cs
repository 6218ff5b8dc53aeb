using System.Data.Common;
using ActorCluster.EntityFrameworkCore.Tables.LocalFiles;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.EntityFrameworkCore.Tables;

/// <summary>The application's database. Each use gets a context from a new scope, so a failure leaves no tracked entities behind.</summary>
internal sealed class Database(IServiceScopeFactory scopes, Type contextType)
{
    public string Name => contextType.Name;

    /// <inheritdoc cref="DatabaseAncestry.RequireAsync"/>
    public Func<CancellationToken, Task> RequireOwnClusterAsync { get; init; } = _ => Task.CompletedTask;

    /// <summary>Null for a database of the application's own, which several instances may share.</summary>
    public LocalFile? File { get; init; }

    public bool IsLocal => File is not null;

    /// <param name="inspect">Gets the valid context.</param>
    /// <exception cref="InvalidOperationException">The context is not registered or not relational, or lacks the tables.</exception>
    public void Validate(Action<DbContext>? inspect = null)
    {
        using var scope = scopes.CreateScope();
        var db = (DbContext)scope.ServiceProvider.GetRequiredService(contextType);
        if (!db.Database.IsRelational())
        {
            throw new InvalidOperationException($"{Name} needs a relational provider, not {db.Database.ProviderName}: test with SQLite");
        }

        db.TypeOf<OutboxRow>();
        FrozenFilters.RefuseAllReads(db.Model);
        inspect?.Invoke(db);
    }

    /// <summary>For code that needs a context and its scope, but not the database. It leaves a local file unopened.</summary>
    public async Task InspectAsync(Action<DbContext, IServiceProvider> inspect)
    {
        await using var scope = scopes.CreateAsyncScope();
        inspect((DbContext)scope.ServiceProvider.GetRequiredService(contextType), scope.ServiceProvider);
    }

    /// <summary>Any query would create an empty SQLite file, for which EF Core then does not turn on write-ahead logging.</summary>
    /// <exception cref="InvalidOperationException">The application has not created its database.</exception>
    public async Task RequireAsync(CancellationToken cancellation)
    {
        if (!await UseAsync(db => db.GetService<IRelationalDatabaseCreator>().ExistsAsync(cancellation)))
        {
            throw new InvalidOperationException($"the database of {Name} does not exist yet");
        }
    }

    /// <returns>Null if the database lacks a table that the read needs.</returns>
    /// <inheritdoc cref="RequireAsync" path="/exception"/>
    public async Task<T?> ReadIfMigratedAsync<T>(Func<CancellationToken, Task<T>> read, CancellationToken cancellation)
        where T : class?
    {
        await RequireAsync(cancellation);
        try
        {
            return await read(cancellation);
        }
        catch (DbException cause) when (DatabaseErrors.IsMissingTable(cause))
        {
            return null;
        }
    }

    /// <summary>For several uses in a row. Dispose of it after a failure.</summary>
    public async ValueTask<ContextScope> OpenAsync()
    {
        var scope = scopes.CreateAsyncScope();
        try
        {
            var db = (DbContext)scope.ServiceProvider.GetRequiredService(contextType);
            return new(scope, db, File?.LendTo(db));
        }
        catch
        {
            await scope.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public Task<T> UseAsync<T>(Func<DbContext, Task<T>> use) => UseAsync((db, _) => use(db));

    public async Task<T> UseAsync<T>(Func<DbContext, IServiceProvider, Task<T>> use)
    {
        var scope = await OpenAsync().ConfigureAwait(false);
        await using (scope.ConfigureAwait(false))
        {
            return await use(scope.Db, scope.Services).ConfigureAwait(false);
        }
    }

    /// <summary>Reads a row, and inserts it if it is missing. Of several instances that insert it at once, all get the same row.</summary>
    public Task<T> GetOrAddAsync<T>(Func<IQueryable<T>, IQueryable<T>> find, T added, CancellationToken cancellation)
        where T : class => UseAsync(async db =>
    {
        var query = find(db.Rows<T>());
        if (await query.SingleOrDefaultAsync(cancellation).ConfigureAwait(false) is { } found)
        {
            return found;
        }

        await db.InsertIfMissingAsync(added, query, cancellation).ConfigureAwait(false);
        return await query.SingleAsync(cancellation).ConfigureAwait(false);
    });
}
