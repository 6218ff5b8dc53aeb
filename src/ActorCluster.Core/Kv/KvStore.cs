namespace ActorCluster.Core.Kv;

/// <summary>
/// The multi-version key-value store, as etcd v3 means it. A command is prepared (every operation checked and every transaction decided
/// on the state before it), then applied, then sealed: all that it wrote is one revision, and nothing that was prepared can fail.
/// </summary>
public sealed class KvStore
{
    private readonly KvWriter writer;
    private readonly ChangeLog changes;
    private readonly PageCounts pages = new();
    private readonly Compaction _compaction;
    private KeyTree keys;
    private int cursors;

    public KvStore()
        : this(Revision.First, new Revision(0), new KeyTree(), new LeaseTable(), [], new ChangeOrder(default))
    {
    }

    /// <summary>A store as a snapshot had it.</summary>
    internal KvStore(Revision revision, Revision compacted, KeyTree keys, LeaseTable leases, IReadOnlyList<KeyAlarm> alarms, ChangeOrder order)
    {
        (Revision, CompactedRevision, this.keys, Leases, Alarms) = (revision, compacted, keys, leases, alarms);
        writer = new KvWriter(this);
        _compaction = new Compaction(isWalkDue: keys.Count > 0);
        changes = ChangeLog.Of(keys, compacted, revision, order);
        foreach (var history in keys.Walk(KeyRange.Prefix(default)))
        {
            leases.Move(history, 0, history.Live?.Lease ?? 0);
            Bytes += history.CountBytes(history.Count);
        }

        CountCompactedDeletions();
    }

    /// <summary>The newest revision.</summary>
    public Revision Revision { get; private set; }

    /// <summary>The oldest revision that can still be read is this one; 0: all can.</summary>
    public Revision CompactedRevision { get; private set; }

    /// <summary>Whether compacted versions are still kept, because a snapshot or a backup is being written.</summary>
    public bool IsCompactionWaiting => _compaction.IsPlanned;

    /// <summary>About what all kept versions take in memory.</summary>
    public long Bytes { get; private set; }

    /// <summary>The part of <see cref="Bytes"/> that the deletions of <see cref="CompactedRevision"/> take: watches begin there.</summary>
    public long CompactedDeletionBytes { get; private set; }

    /// <summary>The alarms that clients have raised. The list never changes.</summary>
    public IReadOnlyList<KeyAlarm> Alarms { get; private set; }

    /// <summary>The changes up to now, for watches.</summary>
    public ChangeView Changes => changes.View(CompactedRevision, Revision);

    internal KeyTree Keys => keys;

    internal AnswerRoom AnswerRoom => writer.Room;

    internal LeaseTable Leases { get; }

    internal ReadOnlyMemory<byte> ChangeOrder => changes.Order.Records;

    /// <summary>Checks an operation against the present state, and decides it.</summary>
    /// <param name="operation">Any operation on keys.</param>
    /// <param name="prepared">What to give to <see cref="Apply"/>, where nothing is wrong.</param>
    /// <returns>What is wrong, or null.</returns>
    public Rejection? Prepare(KvOperation operation, out KvOperation prepared)
    {
        prepared = operation;
        if (KvRules.Check(operation) is { } malformed)
            return malformed;

        // Releases without leases refused this whichever branch was taken, and their logs must give the same state here.
        if (Leases.LastStamp == 0 && operation is Txn && KvRules.PutsOf(operation).Any(put => put.Lease != 0))
            return KvRules.LeaseNotFound;
        return Decide(operation, out prepared);
    }

    /// <summary>Applies a prepared operation; what it writes belongs to the next revision.</summary>
    public KvResult Apply(KvOperation prepared) => writer.Apply(prepared);

    /// <summary>Ends a command: where it changed keys, its writes become the newest revision.</summary>
    public void Seal()
    {
        if (changes.Seal())
            Revision = Revision.Next;
        ForgetCompacted();
    }

    /// <summary>Answers a read at the newest or an older revision.</summary>
    /// <returns>The answer, or why there is none.</returns>
    public (RangeResult? Result, Rejection? Rejection) Read(ReadRange read)
    {
        var rejection = KvRules.Check(read) ?? CheckRevision(read.Revision);
        var pinned = read.Limit > 0 && read.Revision <= Revision.Newest ? read with { Revision = Revision } : read;
        return rejection is null ? (RangeReader.Read(keys, pinned, pages, Revision), null) : (null, rejection);
    }

    /// <summary>Answers a question about leases or versions.</summary>
    /// <returns>The answer, or why there is none.</returns>
    public (QueryResult? Result, Rejection? Rejection) Ask(KvQuery query) => query switch
    {
        LeaseQuery(var id, var withKeys) =>
            (new LeaseQueryResult(Leases.Find(id), withKeys ? Array.ConvertAll(Leases.KeysOf(id), key => key.Key) : []), null),
        ChangesQuery => (new ChangesQueryResult(Changes), null),
        LeasesQuery => (new LeasesQueryResult(Leases.All()), null),
        VersionsQuery(var through) when CheckRevision(through) is { } rejection => (null, rejection),
        VersionsQuery(var through) => (Versions(through > Revision.Newest ? through : Revision), null),
        _ => throw new ArgumentOutOfRangeException(nameof(query), query, "not a question about keys"),
    };

    /// <summary>Answers a transaction that only reads.</summary>
    /// <returns>The answer, or why there is none.</returns>
    /// <exception cref="ArgumentException">It writes.</exception>
    public (TxnResult? Result, Rejection? Rejection) Read(Txn txn)
    {
        if (!txn.IsReadOnly)
        {
            throw new ArgumentException("a transaction that writes belongs into the log", nameof(txn));
        }

        return Prepare(txn, out var decided) is { } rejection ? (null, rejection) : ((TxnResult)Apply(decided), null);
    }

    /// <summary>
    /// Forgets all versions that only reads before <paramref name="revision"/> can see. While a snapshot is written they stay where they are until it
    /// is; reads are refused from now on all the same.
    /// </summary>
    public Rejection? Compact(Revision revision)
    {
        var rejection = BeginCompaction(revision);
        ForgetCompacted();
        return rejection;
    }

    /// <summary>The versions stay until <see cref="Seal"/>: later operations of the same command may read them.</summary>
    internal Rejection? BeginCompaction(Revision revision)
    {
        if (CheckCompaction(revision) is { } rejection)
            return rejection;
        _compaction.Plan(Changes, revision, keys.Count);
        CompactedRevision = revision;
        changes.Compact(revision);
        CountCompactedDeletions();
        return null;
    }

    /// <summary>Gives a key its next version.</summary>
    internal void Add(KeyHistory history, KeyValue version)
    {
        var previous = history.Live;
        history.Add(version);
        if ((previous is null) != version.IsDeletion)
        {
            keys.ChangeLive(history.Key.Span, version.IsDeletion ? -1 : 1);
        }

        changes.Add(new KeyChange(version, previous));
        Leases.Move(history, previous?.Lease ?? 0, version.Lease);
        Bytes += version.Bytes;
    }

    internal AlarmResult Set(SetAlarm set)
    {
        var result = new AlarmResult(Alarms.Contains(set.Alarm));
        Alarms = [.. set.IsRaised ? Alarms.Union([set.Alarm]) : Alarms.Except([set.Alarm])];
        return result;
    }

    /// <summary>Begins to write the store out as it is now.</summary>
    internal KvCursor BeginSnapshot()
    {
        cursors++;
        return new KvCursor(this);
    }

    internal void EndSnapshot()
    {
        cursors--;
        ForgetCompacted();
    }

    private VersionsQueryResult Versions(Revision through)
    {
        List<KeyValue> versions = [];
        foreach (var history in keys.Walk(KeyRange.Prefix(default)))
        {
            var (first, end) = (history.FirstAfter(CompactedRevision), history.FirstAfter(through));
            for (var i = first > 0 && !history[first - 1].IsDeletion ? first - 1 : first; i < end; i++)
            {
                versions.Add(history[i]);
            }
        }

        return new VersionsQueryResult(versions, through, CompactedRevision);
    }

    private void CountCompactedDeletions()
    {
        var since = Changes.From(CompactedRevision);
        CompactedDeletionBytes = 0;
        foreach (var change in since[..ChangeView.PlaceOf(since, CompactedRevision.Next)])
        {
            CompactedDeletionBytes += change.IsDeletion ? change.Current.Bytes : 0;
        }
    }

    private void ForgetCompacted()
    {
        if (cursors == 0)
        {
            (keys, var freedBytes) = _compaction.Forget(keys);
            Bytes -= freedBytes;
        }
    }

    private Rejection? CheckCompaction(Revision revision)
    {
        if (revision <= CompactedRevision)
        {
            return KvRules.Compacted;
        }

        return revision > Revision ? KvRules.FutureRevision : null;
    }

    private Rejection? CheckRevision(Revision revision)
    {
        if (revision > Revision)
            return KvRules.FutureRevision;
        return revision > Revision.Newest && revision < CompactedRevision ? KvRules.Compacted : null;
    }

    private Rejection? Decide(KvOperation operation, out KvOperation decided)
    {
        decided = operation;
        switch (operation)
        {
            case Put put when (put.IgnoreValue || put.IgnoreLease) && keys.Find(put.Key.Span)?.Live is null:
                return KvRules.KeyNotFound;
            case Put put:
                return put.Lease != 0 && Leases.Find(put.Lease) is null ? KvRules.LeaseNotFound : null;
            case DeleteRange or RenewLeases or ExpireLeases or SetAlarm:
                return null;
            case GrantLease grant:
                return Leases.Find(grant.Id) is null ? null : KvRules.LeaseExists;
            case RevokeLease revoke:
                return Leases.Find(revoke.Id) is null ? KvRules.LeaseNotFound : null;
            case ReadRange read:
                return CheckRevision(read.Revision);
            case Txn txn:
                return DecideTxn(txn, out decided);
            case Compact compact:
                return CheckCompaction(compact.Revision);
            default:
                throw new ArgumentOutOfRangeException(nameof(operation), operation, "not an operation on keys");
        }
    }

    private Rejection? DecideTxn(Txn txn, out KvOperation decided)
    {
        var succeeded = Comparison.AllHold(keys, txn.Compares);
        var branch = succeeded ? txn.Success : txn.Failure;
        var steps = new KvOperation[branch.Count];
        decided = new DecidedTxn(succeeded, steps);
        for (var i = 0; i < steps.Length; i++)
        {
            if (Decide(branch[i], out steps[i]) is { } rejection)
                return rejection;
        }

        return null;
    }
}
