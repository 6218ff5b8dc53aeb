using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore.Deduplication;
using ActorCluster.EntityFrameworkCore.Relay;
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
    /// <summary>An insert can lose once to another group, and then once to another delivery of the same group.</summary>
    private const int MaxConflicts = 2;

    private readonly Database _database;
    private readonly InboxTable _table;
    private readonly MessageRecords _messages;
    private readonly Func<string> _ownSpace;

    internal Inbox(Database database, InboxTable table, MessageRecords messages, Func<string> ownSpace)
    {
        _database = database;
        _table = table;
        _messages = messages;
        _ownSpace = ownSpace;
    }

    /// <summary>
    /// Records the event, calls <paramref name="handle"/> and saves the context, all in one transaction, unless the event is recorded
    /// already. A failure rolls back and clears the change tracker. It is not retried here: the group delivers the event again.
    /// </summary>
    /// <param name="db">A context without unsaved changes and without a transaction.</param>
    /// <param name="received">The event, with the group that has delivered it.</param>
    /// <param name="handle">Changes the context. It may also use the outbox, and call <c>SaveChanges</c> or <c>ExecuteUpdate</c>.</param>
    /// <param name="cancellationToken">Cancels the transaction.</param>
    /// <returns>False if the event was a duplicate.</returns>
    /// <exception cref="ArgumentException">The event names no group or no topic. A unit test must set both.</exception>
    /// <exception cref="InvalidOperationException">
    /// The context has unsaved changes or a transaction; the database has given up the transaction after an error; or the callback has
    /// added to <see cref="TopicEvent{T}.Commit"/>.
    /// </exception>
    public Task<bool> HandleOnceAsync<T>(
        TContext db, TopicEvent<T> received, Func<Task> handle, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(received);
        return HandleOnceAsync(db, received.Group, received, handle, cancellationToken);
    }

    /// <summary>The same with a group's name, which counts only if the event names no group, as in a unit test.</summary>
    /// <inheritdoc cref="HandleOnceAsync{T}(TContext, TopicEvent{T}, Func{Task}, CancellationToken)"/>
    public Task<bool> HandleOnceAsync<T>(
        TContext db, string group, TopicEvent<T> received, Func<Task> handle, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(received);
        ArgumentNullException.ThrowIfNull(handle);
        var message = MessageName.Of(received.MessageId, received.Type, received.Key);
        var delivered = new InboxEvent(received.Topic, group, received.Offset, received.At) { Message = message }
            .DeliveredBy(received.Group);
        return HandleOnceAsync(db, InSpace(delivered, received.Space), HandleWithoutCommitAsync, cancellationToken);

        // The database commits before the cluster does. If the event then comes again, the skipped callback would add nothing.
        async Task HandleWithoutCommitAsync()
        {
            var effects = received.Commit.Count;
            await handle().ConfigureAwait(false);
            if (received.Commit.Count != effects)
            {
                throw new InvalidOperationException(
                    "the inbox's callback has added to the event's Commit, which a second delivery would lose: "
                    + "use the outbox in the callback, or add to Commit outside it");
            }
        }
    }

    /// <summary>The same for an event from your own receive loop. Acknowledge the event after this call.</summary>
    /// <inheritdoc cref="HandleOnceAsync{T}(TContext, TopicEvent{T}, Func{Task}, CancellationToken)"/>
    public Task<bool> HandleOnceAsync(TContext db, ReceivedEvent received, Func<Task> handle, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(received);
        return HandleOnceAsync(db, received.Topic, received.Group, received, handle, cancellationToken);
    }

    /// <summary>The same for an event that you have read without a group. For a <see cref="ReceivedEvent"/>, its group counts.</summary>
    /// <returns>False if the event was a duplicate.</returns>
    /// <exception cref="InvalidOperationException">The context has unsaved changes or a transaction.</exception>
    public Task<bool> HandleOnceAsync(
        TContext db, string topic, string group, Event received, Func<Task> handle, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(received);
        var deliveredBy = received is ReceivedEvent held && held.Topic == topic ? held.Group : null;
        var message = MessageName.Of(received.MessageId, received.Type, received.Key);
        var delivered = new InboxEvent(topic, group, received.Offset, received.At) { Message = message }.DeliveredBy(deliveredBy);
        return HandleOnceAsync(db, InSpace(delivered, (received as ReceivedEvent)?.Space), handle, cancellationToken);
    }

    /// <summary>Two spaces can have an event with the same topic, offset and time.</summary>
    private InboxEvent InSpace(InboxEvent received, string? named) =>
        (named ?? SpaceScope.Current) is { } space && space != _ownSpace() ? received with { Space = space } : received;

    private async Task<bool> HandleOnceAsync(TContext db, InboxEvent received, Func<Task> handle, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(db);
        ArgumentNullException.ThrowIfNull(handle);
        if (db.ChangeTracker.HasChanges() || db.Database.CurrentTransaction is not null)
        {
            throw new InvalidOperationException("the context has unsaved changes or a transaction: make all changes in the callback");
        }

        await _database.RequireOwnClusterAsync(cancellation).ConfigureAwait(false);
        for (var conflicts = 0; await _table.GetMissingRowsAsync(db, received, cancellation).ConfigureAwait(false) is [_, ..] rows;)
        {
            var isRecorded = false;
            var isRepeat = false;
            try
            {
                await SingleAttempt.InTransactionAsync(
                    db, $"offset {received.Offset} of topic '{received.Topic}'", RecordAndHandleAsync,
                    () => InboxTable.ContainsAsync(db, received, cancellation), cancellation).ConfigureAwait(false);
                return !isRepeat;
            }
            catch (Exception failure)
            {
                db.ChangeTracker.Clear();
                LostMessages.Of(db)?.Clear();
                if (failure is not DbUpdateException || isRecorded || ++conflicts > MaxConflicts)
                {
                    throw;
                }
            }

            // The insert comes first, so that a concurrent delivery waits for the primary key and never calls the handler.
            async Task<bool> RecordAndHandleAsync()
            {
                await _table.InsertAsync(db, rows, cancellation).ConfigureAwait(false);
                isRecorded = true;
                (var ofMessage, isRepeat) = await _messages.ReplaceAsync(db, received, cancellation).ConfigureAwait(false);
                await _table.InsertAsync(db, ofMessage, cancellation).ConfigureAwait(false);
                if (!isRepeat)
                {
                    await handle().ConfigureAwait(false);
                    await db.SaveChangesAsync(cancellation).ConfigureAwait(false);
                }

                return true;
            }
        }

        return false;
    }
}
