using System.Data.Common;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace ActorCluster.EntityFrameworkCore.Relay;

/// <summary>Wakes the relay when a context commits outbox rows. A missed signal only delays those rows until the next poll.</summary>
internal sealed class CommitSignal : DbTransactionInterceptor, ISaveChangesInterceptor
{
    private readonly ConditionalWeakTable<DbContext, CommitSignal> _writers = [];
    private readonly Channel<bool> _signals = Channel.CreateBounded<bool>(1);

    /// <summary>The signal of a second waiter, which is set with this one.</summary>
    public CommitSignal? Next { get; init; }

    public void ExpectCommitOf(DbContext db) => _writers.TryAdd(db, this);

    public void Set()
    {
        _signals.Writer.TryWrite(true);
        Next?.Set();
    }

    public async Task WaitAsync(TimeSpan timeout, TimeProvider time, CancellationToken cancellation)
    {
        using var timer = time.CreateTimer(_ => _signals.Writer.TryWrite(true), null, timeout, Timeout.InfiniteTimeSpan);
        await _signals.Reader.ReadAsync(cancellation);
    }

    public int SavedChanges(SaveChangesCompletedEventData eventData, int result)
    {
        if (eventData.Context?.Database.CurrentTransaction is null)
        {
            Committed(eventData.Context);
        }

        return result;
    }

    public ValueTask<int> SavedChangesAsync(SaveChangesCompletedEventData eventData, int result, CancellationToken cancellationToken) =>
        new(SavedChanges(eventData, result));

    public override void TransactionCommitted(DbTransaction transaction, TransactionEndEventData eventData)
    {
        UnsavedRows.Find(eventData.Context)?.Committed();
        Committed(eventData.Context);
    }

    public override Task TransactionCommittedAsync(
        DbTransaction transaction, TransactionEndEventData eventData, CancellationToken cancellationToken = default)
    {
        TransactionCommitted(transaction, eventData);
        return Task.CompletedTask;
    }

    private void Committed(DbContext? db)
    {
        if (db is not null && _writers.Remove(db))
        {
            Set();
        }
    }
}
