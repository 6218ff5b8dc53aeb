using ActorCluster.Core.Raft;
using ActorCluster.Core.Raft.Log;
using ActorCluster.Journal;
using ActorCluster.Journal.Segments;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Replication.Persistence;

/// <content>Holds compacted entries, reads them back, and deletes them after their release.</content>
internal sealed partial class JournalActor
{
    /// <summary>Includes the write in flight, so reads begin only between writes.</summary>
    private readonly JournalIndex _index = new();
    private readonly RowRemoval _removal = new();
    private readonly Queue<ReadPage> _reads = [];
    private long _firstRow;

    /// <summary>Null if no entries are held.</summary>
    public IHoldPolicy? Hold { get; init; }

    /// <summary>Indexes the events of the next write, and gives each compaction the spans that stay.</summary>
    private IReadOnlyList<JournalEvent> Indexed(IReadOnlyList<JournalEvent> events)
    {
        JournalEvent[]? changed = null;
        for (var i = 0; i < events.Count; i++)
        {
            _index.Add(LastSequenceNr + 1 + i, events[i], _clock.Now.ToUnixTimeMilliseconds());
            if (events[i] is JournalEvent.Compacted compacted)
            {
                Release();
                changed ??= [.. events];
                changed[i] = compacted with { Held = _index.Held.ToArray() };
            }
        }

        return changed ?? events;
    }

    /// <summary>Plans the deletion of the rows that an earlier start has hidden. A database deletes one page at a time.</summary>
    private void ResumeHold()
    {
        if (Hold is not null)
        {
            foreach (var span in _index.Held.Where(span => Files is null && span.LastRow < _firstRow))
            {
                _removal.Add(span.LastRow);
            }

            _removal.Add(_firstRow - 1);
        }

        Release();
    }

    private void Release()
    {
        _index.Release(Hold?.Limits ?? default);
        var held = _index.Held;
        Hold?.Show(held.Count == 0 ? null : new(held[0].Previous.Index, held[^1].Last.Index, _index.HeldBytes));
    }

    /// <summary>Hides or deletes the next few events that are not needed any more, if there are any.</summary>
    private void DeleteNext()
    {
        if (_isDeleting || _recovered is not null)
        {
            return;
        }

        while (_rows.NextStep() is { } unneeded)
        {
            _removal.Add(unneeded);
            Files?.Deleted(unneeded);
        }

        if (_removal.TakeHiding(_index.FirstHeldRow) is { } hidden)
        {
            _isDeleting = true;
            Journal.Tell(new JournalRouter.Hide(PersistenceId, hidden, Self));
        }
        else if (_removal.TakeDeletion(_index.FirstHeldRow) is { } deleted)
        {
            _isDeleting = true;
            DeleteMessages(deleted);
        }
    }

    /// <summary>A read waits for the write of its compaction. Until then the journal may have entries that were replaced.</summary>
    private void BeginReads()
    {
        while (!_isWriting && _reads.TryPeek(out var read) && (read.Base <= _index.Base || _waiting.Count == 0))
        {
            _reads.Dequeue();
            var isTooFar = _index.HeldBytesAfter(read.After) > read.OfLeader?.MaxLagBytes;
            if (isTooFar || _index.Find(read.After) is not { } span)
            {
                read.ReplyTo.Tell(new PageResult(read, null));
                continue;
            }

            var segments = SegmentLogs.Of(Context.System)?[PersistenceId];
            var reader = ActorProps.Of(() => new PageReader(read, span, PersistenceId, segments));
            Context.ActorOf(reader.WithDispatcher(BlockingThreads.Dispatcher));
        }
    }

    private void EndRead(RowSpan span, PageResult result)
    {
        if (result.Failure is { } failure && !IsDamage(failure))
        {
            _log.Warning("The journal cannot read the entries after {0}: {1}", span.Previous, failure.Message);
        }
        else if (result.Page is null && span.Last.Index <= _index.Base)
        {
            // The rows are damaged, or were released after the spans were stored. A later page may still help.
            _log.Info("The journal no longer holds the entries through {0}", span.Last);
            _index.ReleaseThrough(span.Last.Index);
            if (_index.Find(result.Request.After) != span)
            {
                Self.Tell(result.Request);
                return;
            }
        }

        result.Request.ReplyTo.Tell(result);
    }
}
