using System.Data.Common;
using System.Globalization;
using ActorCluster.Client.Hosting.Services;
using ActorCluster.Client.Messages;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.EntityFrameworkCore.Tables;

/// <summary>
/// Lets one instance end the open transactions of another in PostgreSQL, whose row locks would block a takeover for hours. With the new
/// defaults, each transaction of this package takes shared advisory locks that name its instance, and the projection's lock under which it
/// runs. They exclude nobody, and end with the transaction, so they also work through a pooler such as PgBouncer.
/// A timeout in the database would be simpler, but would also end the slow transactions of a living instance.
/// </summary>
internal static class TransactionMarks
{
    /// <summary>The name of the cluster's lock that the calling flow holds.</summary>
    public static AsyncLocal<string?> HeldLock { get; } = new();

    /// <summary>Call it as the first statement of a transaction.</summary>
    public static Task AddAsync(DbContext db, CancellationToken cancellation)
    {
        if (InstanceOf(db) is not { } instance)
        {
            return Task.CompletedTask;
        }

        const string OfInstance = "SELECT pg_advisory_xact_lock_shared({0})";
        const string OfBoth = OfInstance + ", pg_advisory_xact_lock_shared({1})";
        return HeldLock.Value is { } held
            ? db.Database.ExecuteSqlRawAsync(OfBoth, [KeyOf(instance), KeyOf(held)], cancellation)
            : db.Database.ExecuteSqlRawAsync(OfInstance, [KeyOf(instance)], cancellation);
    }

    /// <summary>PostgreSQL lets a role end its own sessions, and those of other roles with <c>pg_signal_backend</c>.</summary>
    /// <param name="db">The context.</param>
    /// <param name="marks">IDs of instances, or names of locks.</param>
    /// <param name="cancellation">Cancels the query.</param>
    /// <returns>How many transactions had one of the marks.</returns>
    public static async Task<int> EndAsync(DbContext db, IEnumerable<string> marks, CancellationToken cancellation)
    {
        var keys = string.Join(", ", marks.Select(mark => KeyOf(mark).ToString(CultureInfo.InvariantCulture)));
        if (keys == "" || InstanceOf(db) is null)
        {
            return 0;
        }

        var marked = $"""
            FROM pg_locks
            WHERE locktype = 'advisory' AND objsubid = 1 AND ((classid::bigint << 32) | objid::bigint) IN ({keys})
              AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
            """;

        // A server that refuses the function does so even for a query without rows.
        return await CountAsync("true").ConfigureAwait(false) == 0
            ? 0
            : await CountAsync("pg_terminate_backend(pid)").ConfigureAwait(false);

        async Task<int> CountAsync(string value)
        {
            var sql = $"""SELECT {value} AS "Value" {marked}""";
            return (await db.Database.SqlQueryRaw<bool>(sql).ToListAsync(cancellation).ConfigureAwait(false)).Count;
        }
    }

    /// <summary>Whether <see cref="EndAsync"/> has failed because the role lacks the privilege, or the server the function.</summary>
    public static bool IsRefusal(DbException failure) => failure.SqlState is "42501" or "42883" or "0A000";

    private static long KeyOf(string mark) => TableReport.HashOf(mark) & long.MaxValue;

    /// <summary>Null unless the context uses PostgreSQL in a named service.</summary>
    private static string? InstanceOf(DbContext db)
    {
        var host = Providers.IsPostgres(db)
            ? db.GetService<IDbContextOptions>().FindExtension<CoreOptionsExtension>()?.ApplicationServiceProvider
            : null;
        return host?.GetService<ServiceIdentity>()?.Instance;
    }
}
