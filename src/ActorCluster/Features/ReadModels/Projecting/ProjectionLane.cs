using ActorCluster.Client.Values;
using ActorCluster.ReadModels.Controls;
using ActorCluster.ReadModels.Sources;
using ActorCluster.ReadModels.Stores;
using ActorCluster.Settings;
using Akka.Event;

namespace ActorCluster.ReadModels.Projecting;

/// <summary>Keeps one lane of a read model up to date, a batch at each step, if this node has the claim to it. Its steps block.</summary>
internal sealed class ProjectionLane(ModelState state, Lane lane, ReadModelParts parts, ILoggingAdapter log) : IDisposable
{
    public const string Foreign = "its tables were made by another cluster, or before a restore: "
        + "'actorcluster readmodel rebuild' replaces them, another schema keeps them";

    private const int MaxLoggedSkips = 10;
    private static readonly TimeSpan SharedInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly IModelStore _store = parts.Store;
    private readonly TimeProvider _time = parts.Progress.Time;
    private readonly string _name = state.Model.Name;
    private ModelDatabase? _database;
    private ReadModelTable? _table;
    private ChangeSource? _source;
    private RowErasure? _erasure;
    private ModelControl? _control;
    private (int Times, long At, TimeSpan Pause) _failure;

    public LaneState State { get; } = lane == Lane.Live ? state.Live : state.Next;

    /// <summary>When to look again; null if only news can change anything.</summary>
    public TimeSpan? Interval =>
        _failure.Times > 0 ? Second
        : _store.IsShared ? (lane == Lane.Live || _table is not null ? SharedInterval : null)
        : lane == Lane.Live && State.Record?.Source.Kind != SourceKind.Topic ? Second
        : null;

    /// <param name="looks">Whether to read first what the database says of the read model.</param>
    public async Task StepAsync(bool looks)
    {
        try
        {
            if (looks)
            {
                await LookAsync();
            }

            if (_table is not null)
            {
                var batch = await _source!.NextAsync(_table, _table.MaxChanges);
                while (_erasure is not null && await _erasure.ApplyAsync(_database!, _table.Record))
                {
                    batch = await _source.NextAsync(_table, _table.MaxChanges);
                }

                if (lane == Lane.Next)
                {
                    await RequireNoLossAsync(_table, batch);
                }

                Take(batch);
            }
        }
        catch (TablesMovedException)
        {
            Dispose();
            State.Look();
        }
        catch (ReadUnavailableException cause) when (!cause.IsOfDisk)
        {
            log.Debug("Read model {0} waits for this node's state or for a leader: {1}", _name, cause.Message);
            Dispose();
            _failure.Times = Math.Max(1, _failure.Times);
        }
        catch (Exception cause)
        {
            // Drivers and applications throw all kinds. Each is shown as the read model's problem, and tried again.
            Fail(cause);
        }

        parts.Progress.News.Raise(_name);
    }

    /// <summary>Gives up the claim. A later step may take it again.</summary>
    public void Dispose()
    {
        (State.IsProjecting, State.Compared) = (false, null);
        _source?.Dispose();
        if (_database is not null)
        {
            _store.Release(_database);
        }

        (_database, _table, _source) = (null, null, null);
    }

    private async Task LookAsync()
    {
        var (control, live) = await ReadControlAsync();
        var isNeeded = lane == Lane.Live || (live is not null && live.Identity != control.Identity);
        var (declaration, build) =
            lane == Lane.Live && live is not null ? (live.Declaration, live.Build) : (control.Declaration, control.Build);
        if (State.Problem is { } problem && (!isNeeded || problem.Control != control || !problem.IsAt(State.Record)))
        {
            Recover();
        }

        if (!isNeeded || (control.IsPaused && live is not null) || declaration.Resolve(state.Model) is not { } model)
        {
            Dispose();
            Recover();
            if (!isNeeded)
            {
                State.Record = null;
                _store.ClearNext(_name);
            }

            return;
        }

        if (_store.IsShared)
        {
            // A node that is cut off waits here, and so goes silent until another takes over.
            await parts.CatchUpAsync(Consistency.Lease);
            _database?.Execute("SELECT 1");
        }

        // A restore of the database sets the position back under its writer.
        if (_table?.Record.Identity != (declaration.Hash, build) || live is null
            || (_store.IsShared && lane == Lane.Live && live.At != _table?.Record.At))
        {
            Dispose();
            if (State.Problem is null || _time.GetElapsedTime(_failure.At) >= _failure.Pause)
            {
                await ClaimAsync(model, build);
            }
        }
    }

    private async Task<(ModelControl Control, ModelRecord? Live)> ReadControlAsync()
    {
        if (_store.IsShared && parts.Owner == 0)
        {
            await parts.CatchUpAsync(Consistency.Linearizable);
        }

        var (control, live) = _store.Use(
            database => (ModelControl.Announce(database, _name, state.Declaration, parts.Owner), ModelRecord.Find(database, _name)));
        var isFirst = _control is null;
        _control = control;
        if (lane == Lane.Live)
        {
            var wasRebuilding = state.IsRebuilding;
            (state.Control, State.Record) = (control, live);
            if (isFirst || wasRebuilding || state.IsRebuilding || state.Next.Problem is not null)
            {
                state.Next.Look();
            }

            if (live is { Source.Kind: not SourceKind.Topic })
            {
                state.Head = await ChangeSource.Of(live.Source, parts).HeadAsync(live.At);
            }
        }

        return control.Cluster == parts.Owner ? (control, live) : throw new ProjectionException(Foreign, null);
    }

    private async Task ClaimAsync(IReadModel model, long build)
    {
        if ((_database = _store.TryClaim(_name, lane)) is null)
        {
            State.Record = lane == Lane.Live ? State.Record : null;
            if (State.Problem?.ChangeId is null)
            {
                Recover();
            }

            return;
        }

        if (_store.IsShared)
        {
            // This node's state must have all that the last owner has projected.
            await parts.CatchUpAsync(Consistency.Linearizable);
        }
        else if (lane == Lane.Next && state.Live.Record is { } live)
        {
            // Before the log is replayed the source looks empty, and empty tables would be swapped in at once.
            await ChangeSource.Of(live.Source, parts).ReachAsync(live.At);
        }

        _source = ChangeSource.Of(model.Source, parts);
        var record = _database.Read(() => ModelRecord.Find(_database, _name));
        if (record is not null && record.Identity != (Declaration.Of(model).Hash, build))
        {
            record = lane == Lane.Next ? null : throw new TablesMovedException();
        }

        if (record is not null && await _source.IsForeignAsync(record))
        {
            if (lane == Lane.Live && _store is SqliteStore file && await SourceLoss.Of(record).DescribeAsync(parts) is { } lost)
            {
                log.Warning("{0} keeps the rows of read model {1}, because {2}", file.KeepCopy(_time.GetUtcNow()), _name, lost);
            }

            record = _store.IsShared && lane == Lane.Live ? throw new ProjectionException(Foreign, null) : null;
            log.Warning("The tables of read model {0} are not of this cluster's history, and are dropped", _name);
        }

        _table = record is null ? ReadModelTable.Create(_database, model, build, parts.Owner)
            : new ReadModelTable(_database, model, record);
        _erasure = RowErasure.Of(model, _database, parts);
        (State.Record, State.IsProjecting) = (_table.Record, true);
        if (record is null)
        {
            log.Info("Read model {0} is built from {1}{2}", _name, model.Source, lane == Lane.Next ? ", beside its old tables" : "");
        }
    }

    private async Task RequireNoLossAsync(ReadModelTable next, ChangeBatch batch)
    {
        var (live, lacksSagas) = (state.Live.Record, false);
        if (!batch.HasMore)
        {
            await SwapGuard.RequireHarmlessAsync(parts, next.Record);
            lacksSagas = _source is SagaSource sagas && live is not null && RebuildGuard.Applies(_control!, live, next)
                && await sagas.IsAnyDeletedAsync(next, batch);
        }

        if (RebuildGuard.Objection(_control!, state.Live.Record, next, batch, lacksSagas) is { } objection)
        {
            if (!_store.Use(database => _control!.TryReindex(database, _name)))
            {
                throw new ProjectionException(objection, null);
            }

            state.Live.Look();
            throw new TablesMovedException();
        }
    }

    private void Take(ChangeBatch batch)
    {
        var count = batch.CountsPrevious ? null : _table!.Seen?.CountFitting(batch.Changes);
        var fitting = count < batch.Changes.Count ? batch.Before(count.Value) : null;
        var isWhole = Commit(fitting ?? batch) && fitting is null;
        State.Record = _table!.Record;
        var compared = (State.Compared?.Position ?? 0) + batch.Changes.Count;
        State.Compared = batch.Left > 0 ? new(compared, compared + batch.Left) : null;
        if (!isWhole)
        {
            // The source has handed out more than was taken.
            _source!.Dispose();
            _source = ChangeSource.Of(_table.Record.Source, parts);
            State.Wake();
            return;
        }

        if (batch.HasMore)
        {
            State.Wake();
        }
        else if (lane == Lane.Live)
        {
            _source!.WakeAfter(batch.After, State.Wake);
        }
        else
        {
            _store.Swap(_database!, _table.Record);
            log.Info("Read model {0} is rebuilt: queries read its new tables", _name);
            Dispose();

            // The swap may have taken a table's name from another read model.
            parts.Progress.LookAtAll();
        }

        Recover();
    }

    /// <returns>False if a change has failed, and only those before it were taken.</returns>
    private bool Commit(ChangeBatch batch)
    {
        var record = _table!.Record;

        // Whoever has forced the rebuild has accepted that loss. Counting it would fail each query for good.
        batch = lane != Lane.Live && (_control!.IsForced || _table.RebuildsWithGaps) ? batch with { Missed = null } : batch;
        try
        {
            foreach (var (count, last, reason) in _table.Apply(batch, _control!.SkippedIn(lane)).Take(MaxLoggedSkips))
            {
                var which = count == 1 ? "the event at" : $"{count} events through";
                log.Warning("Read model {0} skips {1} offset {2} of {3}: {4}", _name, which, last, _table.Record.Source, reason);
            }

            return true;
        }
        catch (ProjectionFailedException failure) when (!ReferenceEquals(record, _table.Record))
        {
            log.Error(failure, "Read model {0} has taken a batch, and then failed {1}", _name, failure.Message);
            return true;
        }
        catch (ProjectionFailedException failure) when (failure.Change is not null && Before(failure) is { } before)
        {
            Commit(before);
            return false;
        }
        catch (ProjectionFailedException failure) when (failure.Suspects.Count > 1)
        {
            Commit(batch.FirstTransaction() ?? throw _table.Narrow(failure));
            return false;
        }

        // The projector may have been handed fewer changes than the batch has, so its count can be too low.
        ChangeBatch? Before(ProjectionFailedException failure) => batch.Before(
            Math.Max(failure.Index, batch.Changes.TakeWhile(change => !ReferenceEquals(change.Event, failure.Change!.Event)).Count()));
    }

    private void Recover() => (State.Problem, _failure) = (null, default);

    private void Fail(Exception cause)
    {
        var (change, source) = ((cause as ProjectionFailedException)?.Change, _table?.Record.Source);
        var suspects = (cause as ProjectionFailedException)?.Suspects ?? [];
        var what = change is null ? ""
            : suspects.Count > 1 ? $"it cannot take the transaction of {suspects.Count} keys at revision {change.Event.Offset}: "
            : source?.Kind == SourceKind.Topic ? $"it cannot take the event at offset {change.Event.Offset} of {source}: "
            : $"it cannot take the change of '{ColumnType.Shorten(change.Event.Key)}': ";
        var text = PlainText.OneLine($"{(lane == Lane.Next ? "in its rebuild " : "")}{what}{PostgresStore.Explain(cause)}");
        if (text != State.Problem?.Text)
        {
            log.Error(cause, "Read model {0} stands still: {1}", _name, text);
        }

        // A class that throws mostly needs another version; a database mostly comes back soon.
        var longest = cause is ProjectionFailedException || lane == Lane.Next ? TimeSpan.FromMinutes(1) : Second;
        var pause = new Backoff(Second, longest).After(_failure.Times + 1);
        _failure = (_failure.Times + 1, _time.GetTimestamp(), pause - SharedInterval);
        Dispose();
        var ids = change is null ? null : string.Join(' ', suspects.Select(each => each.Id));
        State.Problem = new ProjectionProblem(text, ids, State.Record, _control) { IsLasting = cause is ProjectionFailedException };
        if (cause is ProjectionException { InnerException: Microsoft.Data.Sqlite.SqliteException })
        {
            // The file was damaged and is gone, with the tables of all read models.
            parts.Progress.LookAtAll();
        }
    }
}
