using System.Runtime.CompilerServices;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Update;
using Microsoft.Extensions.Logging;

namespace ActorCluster.EntityFrameworkCore.Relay;

/// <summary>
/// The messages that one context has not saved yet. A failed transaction leaves them in the context, and its repetition adds them again.
/// Each new message then replaces one leftover with the same topic, type and key. A leftover that is not added again stays, because the
/// application may have taken it from a list of domain events.
/// <para>
/// Only an execution strategy proves that a transaction is a repetition. Without that proof, a transaction that adds or changes other
/// entities is further work: its save stores the entities of both transactions, so it keeps the messages of both.
/// </para>
/// </summary>
internal sealed class UnsavedRows(DbContext db, ILogger log)
{
    private static readonly ConditionalWeakTable<DbContext, UnsavedRows> OfContexts = [];

    private readonly List<AddedMessage> _current = [];
    private readonly List<Leftover> _leftovers = [];

    /// <summary>The rows that were replaced without proof. A new entity brings them back.</summary>
    private readonly List<OutboxRow> _presumedRepeated = [];

    /// <summary>The entities that a failed save has left changed. None after a conflict: a new decision may change others.</summary>
    private HashSet<object> _leftChanged = [];

    private Attempt _attempt;
    private SaveFailure? _failure;
    private long _addedEntities;

    /// <summary>The newest row that the next save will insert.</summary>
    public OutboxRow? Last => _current.FindLast(IsUnsaved)?.Row ?? _leftovers.FindLast(each => IsUnsaved(each.Message))?.Message.Row;

    public static UnsavedRows Of(DbContext db, ILogger log) => OfContexts.GetOrAdd(db, static (db, log) => new(db, log), log);

    public static UnsavedRows? Find(DbContext? db) => db is not null && OfContexts.TryGetValue(db, out var rows) ? rows : null;

    /// <param name="message">Its row is in the context.</param>
    public void Add(AddedMessage message)
    {
        if (Last is null)
        {
            _current.Clear();
            _presumedRepeated.Clear();
            Subscribe();
        }

        FollowAttempt();
        _current.Add(message);
        LostMessages.Of(db)?.NoteAdded(db, log);
        if (FindRepeated(message) is { } repeated)
        {
            Withdraw(repeated, message);
        }
    }

    /// <summary>No later transaction repeats one that has committed.</summary>
    public void Committed() => _attempt = default;

    private bool IsUnsaved(AddedMessage message) => db.Entry(message.Row).State == EntityState.Added;

    /// <summary>A pooled context loses its subscribers when it returns to the pool, and another context keeps them.</summary>
    private void Subscribe()
    {
        db.SavingChanges -= OnSaving;
        db.SavingChanges += OnSaving;
        db.SavedChanges -= OnSaved;
        db.SavedChanges += OnSaved;
        db.SaveChangesFailed -= OnFailed;
        db.SaveChangesFailed += OnFailed;
        db.ChangeTracker.Tracked -= OnTracked;
        db.ChangeTracker.Tracked += OnTracked;
    }

    /// <summary>If another attempt has begun, the unsaved messages become leftovers.</summary>
    private void FollowAttempt()
    {
        var attempt = Attempt.Of(db);
        if (attempt == _attempt && _failure is not { IsConflict: true })
        {
            return;
        }

        _leftovers.AddRange(_current.Select(message => new Leftover(message, _attempt, _failure, _addedEntities)));
        _leftovers.RemoveAll(each => !IsUnsaved(each.Message));
        _current.Clear();
        _attempt = attempt;
        _failure = null;
    }

    private Leftover? FindRepeated(AddedMessage message) =>
        _leftovers.Find(each => each.Message.HasContentOf(message) && (IsProven(each, message) || IsPresumed(each)))
        ?? _leftovers.Find(each => each.Message.HasSubjectOf(message) && (IsProven(each, message) || IsPresumed(each)))

        // The key can be an ID that the failed attempt has generated. If no unsaved entity remains, nothing has that ID any more.
        ?? _leftovers.Find(each => each.Failure is { HasEntities: false } && each.Message.HasTypeOf(message) && IsProven(each, message));

    private bool IsProven(Leftover leftover, AddedMessage message) =>
        _attempt.Repeats(leftover.Attempt) || (IsInOtherTransaction(leftover) && leftover.Message.HasContentOf(message));

    private bool IsPresumed(Leftover leftover) =>
        leftover.AddedEntities == _addedEntities && (IsInOtherTransaction(leftover) || leftover.Failure is { IsConflict: true });

    private bool IsInOtherTransaction(Leftover leftover) =>
        leftover.Attempt.Transaction is { } earlier && _attempt.Transaction is { } current && !earlier.Equals(current);

    private void Withdraw(Leftover leftover, AddedMessage replacement)
    {
        _leftovers.Remove(leftover);
        var entry = db.Entry(leftover.Message.Row);
        if (entry.State == EntityState.Added && !IsProven(leftover, replacement))
        {
            _presumedRepeated.Add(entry.Entity);
        }
        else if (entry.State == EntityState.Unchanged && _attempt.Transaction is not null)
        {
            // The repetition has saved once before it publishes, and so has inserted the leftover. No relay can see it yet.
            var id = entry.Entity.Id;
            db.Rows<OutboxRow>().Where(row => row.Id == id).ExecuteDelete();
        }

        entry.State = EntityState.Detached;
    }

    private void OnTracked(object? sender, EntityTrackedEventArgs tracked)
    {
        if (tracked.Entry.State != EntityState.Added || tracked.Entry.Entity is OutboxRow || _current.Count + _leftovers.Count == 0)
        {
            return;
        }

        FollowAttempt();
        _addedEntities++;
        RestorePresumed();
    }

    private void RestorePresumed()
    {
        if (_presumedRepeated.Count > 0 && Last is not null)
        {
            db.AddRange(_presumedRepeated);
        }

        _presumedRepeated.Clear();
    }

    private void OnSaving(object? sender, SavingChangesEventArgs saving)
    {
        LostMessages.Of(db)?.Clear();
        FollowAttempt();
        if (_presumedRepeated.Count > 0 && ChangedEntities() is var changed
            && _leftChanged.Overlaps(changed) && !_leftChanged.IsSupersetOf(changed))
        {
            RestorePresumed();
        }
    }

    private HashSet<object> ChangedEntities() => db.ChangeTracker.Entries()
        .Where(entry => entry.State != EntityState.Unchanged && entry.Entity is not OutboxRow)
        .Select(entry => entry.Entity)
        .ToHashSet<object>(ReferenceEqualityComparer.Instance);

    private void OnFailed(object? sender, SaveChangesFailedEventArgs failed)
    {
        var changed = db.GetService<IUpdateAdapterFactory>().Create().Entries.Where(entry => entry.EntityState != EntityState.Unchanged);
        var hasEntities = changed.Any(entry => entry.EntityType.ClrType != typeof(OutboxRow));
        _failure = new(failed.Exception is DbUpdateConcurrencyException, hasEntities);
        _leftChanged = _failure.IsConflict ? [] : ChangedEntities();
        _presumedRepeated.Clear();
    }

    private void OnSaved(object? sender, SavedChangesEventArgs saved)
    {
        if (_presumedRepeated.Count > 0)
        {
            log.LogWarning(
                "The outbox of {Context} has replaced {Count} messages of a failed transaction by later ones with the same topic, type "
                + "and key. Call ChangeTracker.Clear() before you repeat a transaction, or use an execution strategy",
                db.GetType().Name, _presumedRepeated.Count);
            _presumedRepeated.Clear();
        }

        _failure = null;
        _leftChanged = [];
        if (saved.AcceptAllChangesOnSuccess)
        {
            _current.Clear();
            _leftovers.RemoveAll(each => !_attempt.Repeats(each.Attempt));
        }
    }

    /// <param name="IsConflict">A concurrency conflict, after which an application decides again, also without a transaction.</param>
    /// <param name="HasEntities">Whether changes of the application's own entities remain unsaved.</param>
    private sealed record SaveFailure(bool IsConflict, bool HasEntities);

    /// <param name="Message">The message.</param>
    /// <param name="Attempt">The attempt that has added it.</param>
    /// <param name="Failure">Null unless a save of that attempt has failed.</param>
    /// <param name="AddedEntities">How many entities the application had added when that attempt ended.</param>
    private sealed record Leftover(AddedMessage Message, Attempt Attempt, SaveFailure? Failure, long AddedEntities);
}
