using System.Runtime.CompilerServices;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Relay;

/// <summary>
/// The rows that a context's transactions have added. An execution strategy repeats a failed transaction with the same context, which still
/// has the unsaved rows. Adding an entity again changes nothing then, and adding a message again must not either.
/// </summary>
internal sealed class UnsavedRows
{
    private static readonly ConditionalWeakTable<DbContext, UnsavedRows> OfContexts = [];

    private readonly List<OutboxRow> _ofCurrent = [];
    private List<OutboxRow> _ofEnded = [];
    private Guid _transaction;

    /// <summary>Withdraws an unsaved row of an earlier transaction that has the same message.</summary>
    /// <param name="db">The context.</param>
    /// <param name="added">The new row.</param>
    /// <param name="hasRandomKey">Whether the outbox has drawn the key, which then differs in each attempt.</param>
    public static void ReplaceEqual(DbContext db, OutboxRow added, bool hasRandomKey)
    {
        if (db.Database.CurrentTransaction is not { TransactionId: var transaction })
        {
            return;
        }

        var rows = OfContexts.GetOrCreateValue(db);
        if (rows._transaction != transaction)
        {
            rows._ofEnded = [.. rows._ofEnded.Concat(rows._ofCurrent).Where(row => db.Entry(row).State == EntityState.Added)];
            rows._ofCurrent.Clear();
            rows._transaction = transaction;
        }

        rows._ofCurrent.Add(added);
        if (rows._ofEnded.Find(row => IsEqual(row) && db.Entry(row).State == EntityState.Added) is { } earlier)
        {
            db.Entry(earlier).State = EntityState.Detached;
            rows._ofEnded.Remove(earlier);
        }

        bool IsEqual(OutboxRow row) =>
            (row.Kind, row.Target, row.Type, row.MessageId) == (added.Kind, added.Target, added.Type, added.MessageId)
            && (hasRandomKey || row.Key == added.Key) && row.Data.AsSpan().SequenceEqual(added.Data);
    }
}
