using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Deduplication;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore;

/// <summary>
/// Makes a consumer's database changes take effect once for each event, however often it is delivered. <c>AddInbox</c> registers one
/// instance for all threads.
/// </summary>
/// <typeparam name="TContext">The application's context.</typeparam>
public sealed class Inbox<TContext>
    where TContext : DbContext
{
    private readonly TimeProvider _time;

    internal Inbox(TimeProvider time) => _time = time;

    /// <summary>
    /// Records the event, calls <paramref name="handle"/> and saves the context, all in one transaction, unless the event is recorded
    /// already. A failure rolls back and clears the change tracker. It is not retried here: the group delivers the event again.
    /// </summary>
    /// <param name="db">A context without unsaved changes and without a transaction.</param>
    /// <param name="group">The consumer group that has delivered the event.</param>
    /// <param name="received">The event.</param>
    /// <param name="handle">Changes the context. It may also use the outbox, and call <c>SaveChanges</c> or <c>ExecuteUpdate</c>.</param>
    /// <param name="cancellationToken">Cancels the transaction.</param>
    /// <returns>False if the event was a duplicate.</returns>
    /// <exception cref="InvalidOperationException">The context has unsaved changes or a transaction.</exception>
    public Task<bool> HandleOnceAsync<T>(
        TContext db, string group, TopicEvent<T> received, Func<Task> handle, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(received);
        return HandleOnceAsync(db, RowOf(received.Topic, group, received.Offset, received.At), handle, cancellationToken);
    }

    /// <summary>The same for an event from your own receive loop. Acknowledge the event after this call.</summary>
    /// <returns>False if the event was a duplicate.</returns>
    /// <exception cref="InvalidOperationException">The context has unsaved changes or a transaction.</exception>
    public Task<bool> HandleOnceAsync(
        TContext db, string topic, string group, Event received, Func<Task> handle, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(received);
        return HandleOnceAsync(db, RowOf(topic, group, received.Offset, received.At), handle, cancellationToken);
    }

    private static async Task<bool> HandleOnceAsync(TContext db, InboxRow row, Func<Task> handle, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(db);
        ArgumentNullException.ThrowIfNull(handle);
        if (db.ChangeTracker.HasChanges() || db.Database.CurrentTransaction is not null)
        {
            throw new InvalidOperationException("the context has unsaved changes or a transaction: make all changes in the callback");
        }

        var isRecorded = false;
        try
        {
            return !await IsKnownAsync(db, row, cancellation).ConfigureAwait(false)
                && await SingleAttempt.InTransactionAsync(db, RecordAndHandleAsync, cancellation).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            db.ChangeTracker.Clear();
            if (failure is DbUpdateException && !isRecorded && await IsKnownAsync(db, row, cancellation).ConfigureAwait(false))
            {
                return false;
            }

            throw;
        }

        // The insert comes first, so that a concurrent delivery waits for the primary key and never calls the handler.
        async Task<bool> RecordAndHandleAsync()
        {
            var entry = db.Add(row);
            await db.SaveChangesAsync(cancellation).ConfigureAwait(false);
            (entry.State, isRecorded) = (EntityState.Detached, true);
            await handle().ConfigureAwait(false);
            await db.SaveChangesAsync(cancellation).ConfigureAwait(false);
            return true;
        }
    }

    private static Task<bool> IsKnownAsync(TContext db, InboxRow row, CancellationToken cancellation) => db.Set<InboxRow>().AnyAsync(
        known => known.Consumer == row.Consumer && known.Offset == row.Offset && known.PublishedAtUnixMs == row.PublishedAtUnixMs,
        cancellation);

    private InboxRow RowOf(string topic, string group, long offset, DateTimeOffset publishedAt) => new()
    {
        Consumer = ConsumerName.Of(topic, group),
        Offset = offset,
        PublishedAtUnixMs = publishedAt.ToUnixTimeMilliseconds(),
        HandledAtUnixMs = _time.GetUtcNow().ToUnixTimeMilliseconds(),
    };
}
