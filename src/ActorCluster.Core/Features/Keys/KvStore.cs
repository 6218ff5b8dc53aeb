using ActorCluster.Core.Keys;
using ActorCluster.Core.Keys.Portable;
using ActorCluster.Core.Keys.Reading;
using ActorCluster.Core.Keys.Rows;
using ActorCluster.Core.Legacy.Keys;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Kv;

/// <summary>
/// The multi-version key-value store, as etcd v3 means it. A command is prepared (every operation checked and every transaction decided
/// on the state before it), then applied, then sealed: all that it wrote is one revision, and nothing that was prepared can fail.
/// </summary>
internal sealed class KvStore
{
    /// <summary>A slice of a compaction takes a few milliseconds.</summary>
    private const int CompactionSteps = 512;

    private readonly KvWriter _writer;
    private readonly VersionWriter _versions;
    private readonly Compaction _compaction;
    private readonly RecentChanges _recent;
    private readonly RangeCounts _counts = new();
    private KeyVersion? _lastUnsealed;
    private bool _isUnordered;
    private bool _hasCompacted;
    private long _changesSinceSlice;

    public KvStore()
        : this(new MemoryStore())
    {
    }

    internal KvStore(IStore store)
        : this(store, Revision.First, new Compaction(store, default), new LeaseTable(store), [])
    {
    }

    /// <summary>A store as a snapshot had it.</summary>
    internal KvStore(IStore store, Revision revision, Compaction compaction, LeaseTable leases, IReadOnlyList<KeyAlarm> alarms)
    {
        (Rows, Revision, _compaction, Leases, Alarms) = (store, revision, compaction, leases, alarms);
        _writer = new KvWriter(this);
        _versions = new VersionWriter(store);
        _recent = new RecentChanges(revision == Revision.First ? default : revision.Next);
    }

    /// <summary>The newest revision.</summary>
    public Revision Revision { get; private set; }

    /// <summary>The oldest revision that can still be read is this one; 0: all can.</summary>
    public Revision CompactedRevision => _compaction.Revision;

    /// <summary>Any thread may read it.</summary>
    public LostRevisions Lost { get; set; } = LostRevisions.None;

    /// <summary>Whether compacted versions are still being removed.</summary>
    public bool IsCompactionWaiting => _compaction.IsRunning;

    /// <summary>The size of all kept versions: their keys and values, and 128 bytes each.</summary>
    public long Bytes => _compaction.Bytes;

    /// <summary>The part of <see cref="Bytes"/> that the deletions of <see cref="CompactedRevision"/> take: watches begin there.</summary>
    public long CompactedDeletionBytes => _compaction.DeletionBytes;

    /// <summary>The alarms that clients have raised. The list never changes.</summary>
    public IReadOnlyList<KeyAlarm> Alarms { get; private set; }

    /// <summary>The changes up to now, for watches. If they take more than a few megabytes, each call copies them.</summary>
    public ChangeView Changes =>
        _recent.Keeps(CompactedRevision) ? Recent : ((ChangesQueryResult)Ask(new ChangesQuery()).Result!).View;

    /// <summary>The changes that are in memory. Unlike other views, this one may begin after the compacted revision.</summary>
    internal ChangeView Recent => _recent.View(CompactedRevision, Revision) with { Lost = Lost };

    /// <summary>Whether a write reads the value that it replaces, for <see cref="Recent"/>, even if that value is not cached.</summary>
    internal bool LoadsPrevious { get; set; } = true;

    /// <summary>Whether the owner finishes large compactions with <see cref="ContinueCompaction"/>.</summary>
    internal bool CompactsInSlices { get; set; }

    internal IStore Rows { get; }

    internal HotKeys Hot { get; } = new();

    internal long CacheBytes => Hot.Bytes + _recent.Bytes;

    internal LeaseTable Leases { get; }

    internal AnswerRoom AnswerRoom => _writer.Room;

    internal KeyReader Reader =>
        new(Rows, Hot, _counts, _lastUnsealed is null ? Revision : Revision.Next, CompactedRevision, IsSealed: _lastUnsealed is null);

    /// <summary>Checks an operation against the present state, and decides it.</summary>
    /// <param name="operation">Any operation on keys.</param>
    /// <param name="prepared">What to give to <see cref="Apply"/>, where nothing is wrong.</param>
    /// <returns>What is wrong, or null.</returns>
    public Rejection? Prepare(KvOperation operation, out KvOperation prepared)
    {
        prepared = operation;
        if (KvRules.Check(operation) is { } malformed)
        {
            return malformed;
        }

        return LeaselessLog.Refuses(operation, Leases.LastStamp)
            ? KvRules.LeaseNotFound
            : KvDecisions.Decide(Reader, operation, out prepared);
    }

    /// <summary>Applies a prepared operation; what it writes belongs to the next revision.</summary>
    public KvResult Apply(KvOperation prepared) => _writer.Apply(prepared);

    /// <summary>Ends a command: where it changed keys, its writes become the newest revision.</summary>
    public void Seal()
    {
        if (_lastUnsealed is not null)
        {
            _recent.Seal();
            (Revision, _lastUnsealed, _isUnordered) = (Revision.Next, null, false);
        }

        if (_hasCompacted)
        {
            ContinueCompaction();
        }
    }

    /// <summary>Makes a later revision the newest, with no change of keys. The command must not have changed any.</summary>
    public void SkipTo(Revision revision) => Revision = revision;

    /// <summary>Answers a read at the newest or an older revision.</summary>
    /// <returns>The answer, or why there is none.</returns>
    public (RangeResult? Result, Rejection? Rejection) Read(ReadRange read) => (KvRules.Check(read) ?? Reader.Check(read.Revision)) switch
    {
        null => (RangeReader.Read(Reader, read, new AnswerRoom()), null),
        var rejection => (null, rejection),
    };

    /// <summary>Answers a question about leases or versions.</summary>
    /// <returns>The answer, or why there is none.</returns>
    public (QueryResult? Result, Rejection? Rejection) Ask(KvQuery query) =>
        DeferredResult.Resolve(KeyQueries.Begin(this, query, long.MaxValue));

    /// <summary>Answers a transaction that only reads.</summary>
    /// <returns>The answer, or why there is none.</returns>
    /// <exception cref="ArgumentException">It writes.</exception>
    public (TxnResult? Result, Rejection? Rejection) Read(Txn txn)
    {
        var (result, rejection) = DeferredResult.Resolve(KeyQueries.Begin(this, new TxnQuery(txn), long.MaxValue));
        return (((TxnQueryResult?)result)?.Txn, rejection);
    }

    /// <summary>Removes all versions that only reads before <paramref name="revision"/> can see.</summary>
    public Rejection? Compact(Revision revision)
    {
        if (KvDecisions.Decide(Reader with { Revision = Revision }, new Compact(revision), out _) is { } rejection)
        {
            return rejection;
        }

        BeginCompaction(revision);
        ContinueCompaction();
        return null;
    }

    /// <summary>The versions stay until <see cref="Seal"/>: later operations of the same command may read them.</summary>
    internal void BeginCompaction(Revision revision)
    {
        if (revision > CompactedRevision)
        {
            _compaction.Begin(revision);
            (_hasCompacted, _changesSinceSlice) = (true, 0);
        }
    }

    /// <summary>Removes more compacted versions. Slices grow with the writes between them, so that writers cannot outrun them.</summary>
    internal void ContinueCompaction()
    {
        _compaction.Continue(CompactsInSlices ? CompactionSteps + _changesSinceSlice : long.MaxValue);
        (_hasCompacted, _changesSinceSlice) = (false, 0);
    }

    /// <summary>A key's present version, for a write that is about to replace it.</summary>
    internal KeyVersion? FindLive(ReadOnlyMemory<byte> key) =>
        Hot.Find(key, promotes: false) is { } hot ? hot.Pair.IsDeletion ? null : hot : Rows.FindLive(key);

    /// <summary>Gives a key its next version. The store and the caches share one copy of the key and the value.</summary>
    internal void Add(KeyValue pair, KeyVersion? previous)
    {
        if (!_isUnordered && _lastUnsealed?.Key.Span.SequenceCompareTo(pair.Key.Span) > 0)
        {
            _versions.MarkUnordered(pair.ModRevision);
            _isUnordered = true;
        }

        var version = new KeyVersion(pair, (_lastUnsealed?.Place + 1) ?? 0, pair.Value.Length);
        version = version with { Pair = _versions.Add(version, previous) };
        if (_recent.Keeps(pair.ModRevision))
        {
            _recent.Add(new(version.Pair, previous is { } replaced && (replaced.HasValue || LoadsPrevious) ? Reader.Load(replaced) : null));
        }

        Hot.Written(version);
        _compaction.Bytes += version.Bytes;
        _compaction.Creations.Note(version.Position, isCreation: previous is null && !pair.IsDeletion);
        _changesSinceSlice++;
        _lastUnsealed = version;
    }

    internal void DropCaches()
    {
        Hot.Clear();
        _recent.Shrink();
    }

    internal AlarmResult Set(SetAlarm set)
    {
        var result = new AlarmResult(Alarms.Contains(set.Alarm));
        Alarms = [.. set.IsRaised ? Alarms.Union([set.Alarm]) : Alarms.Except([set.Alarm])];
        return result;
    }

    /// <summary>Begins to write the keys out as they are now. Returns null for a checkpoint, whose store has them.</summary>
    internal KvCursor? BeginSnapshot(bool isCheckpoint = false)
    {
        if (isCheckpoint)
        {
            _compaction.Save();
        }

        return isCheckpoint ? null : new KvCursor(Rows.Snapshot(), CompactedRevision);
    }
}
