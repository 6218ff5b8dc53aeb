using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Streams;

/// <summary>
/// Numbers the events of each key of a topic with <see cref="TopicOptions.IndexByKey"/>: the key's stream. A small event is copied into its
/// row, so that a stream is read with one scan instead of one chunk for each event.
/// </summary>
internal sealed class KeyIndex(Topic topic)
{
    private const int MaxCopiedBytes = 1024;
    private const int MaxIndexedAtOnce = 10_000;
    private const int MaxIndexedBytesAtOnce = 16 << 20;
    private const int MaxKeyShown = 200;

    private static readonly Table[] Tables =
        [EventTables.Versions, EventTables.Entries, EventTables.Snapshots, EventTables.Copies, EventTables.Requests];

    /// <summary>An index that is added to a long topic is built over several entries.</summary>
    public long IndexedThrough { get; set; }

    public bool IsBehind => topic.Options.IndexByKey && IndexedThrough < topic.Log.Last;

    private bool IsUnused =>
        topic.Log.First > topic.Log.Last && topic.Options is { HasRetention: false, Compact: false } && !topic.Transactions.HasOpen;

    private IStore Store => topic.Store.Rows;

    /// <summary>The offsets of a key's events.</summary>
    public static IEnumerable<long> OffsetsIn(IStoreReader rows, string topic, string key) =>
        rows.RowsWithPrefix(EventTables.Entries, new StoreKey().Text(topic).Text(key)).Select(row => new CompactReader(row.Value).Number());

    /// <summary>Why the topic's streams cannot be used. An empty topic is indexed by its first append.</summary>
    public Rejection? Check() =>
        IsBehind ? new(RejectionReason.NotReady, $"topic '{topic.Name}' is being indexed: at offset {IndexedThrough} of {topic.Log.Last}")
        : topic.Options.IndexByKey || IsUnused ? null
        : new(RejectionReason.Invalid,
            $"topic '{topic.Name}' is not indexed by key: set indexByKey, as with 'actorcluster topic update {topic.Name} --index-by-key'");

    /// <summary>Counts a key's events and erasures. No version is used twice, so a writer cannot miss an erasure.</summary>
    public long VersionOf(string key) => VersionIn(Store, key);

    /// <inheritdoc cref="VersionOf"/>
    public long VersionIn(IStoreReader rows, string key) => VersionIn(rows, key, rows.Get(EventTables.Versions, KeyOf(key)));

    /// <summary>Describes the first key that has another version; null if there is none. 0 also fits an erased key.</summary>
    public Rejection? Mismatch(IReadOnlyList<KeyVersionCheck> checks, string result)
    {
        for (var i = 0; i < checks.Count; i++)
        {
            var (key, expected) = checks[i];
            if (expected != KeyVersionCheck.Any && VersionOf(key) is var version && version != expected
                && (expected > 0 || Store.Get(EventTables.Versions, KeyOf(key)) is not null))
            {
                var shown = string.Concat(key.EnumerateRunes().Take(MaxKeyShown));
                var message = $"the version of key '{shown}' in topic '{topic.Name}' is {version}, not {expected}: {result}";
                return new(RejectionReason.Conflict, message) { Condition = FailedConditions.OfStream(topic.Name, key, expected) };
            }
        }

        return null;
    }

    /// <summary>
    /// Call it before an event enters the topic. A wait for a state has found the topic empty, and needs the index whoever writes the first
    /// event. If the topic cannot have one, the wait's next look reports that.
    /// </summary>
    public void ServeWatchers(bool isTransactional = false)
    {
        if (topic.Options.IndexByKey || topic.Log.First <= topic.Log.Last || topic.Store.Earlier.MissesFirstEvents
            || !topic.Store.Watches.HasWatchersIn(topic.Name))
        {
            return;
        }

        if (IsUnused && !isTransactional)
        {
            topic.Configure(topic.Options with { IndexByKey = true });
        }
        else
        {
            topic.Store.Watches.NoteChange(topic.Name);
        }
    }

    public void Appended(Event added)
    {
        if (topic.Options.IndexByKey && IndexedThrough == added.Offset.Value - 1)
        {
            Add(added);
        }
    }

    /// <summary>Gives a key without events the version that an erasure has left it with elsewhere.</summary>
    public void BeginAfter(string key, long version) => Store.PutNumbers(EventTables.ErasedVersions, HashOf(key), version);

    /// <summary>Indexes the next events that the topic had before its index.</summary>
    public void CatchUp()
    {
        if (IsBehind)
        {
            IndexedThrough = Math.Max(IndexedThrough, topic.Log.First - 1);
            topic.Log.Slice(IndexedThrough + 1, MaxIndexedAtOnce, MaxIndexedBytesAtOnce, countsTexts: true).ForEach(Add);
        }
    }

    /// <summary>Adds the events after an offset to an earlier copy of this index. That copy misses any erasures since.</summary>
    public void Extend(IStore earlier, long after)
    {
        foreach (var each in topic.Log.Between(Math.Max(after + 1, topic.Log.First), IndexedThrough))
        {
            AddTo(earlier, each);
        }
    }

    /// <summary>Writes a row that a backup has left out.</summary>
    public void Restore(long offset, long version)
    {
        if (topic.Log.Find(offset) is not { IsGap: false, IsLost: false } indexed)
        {
            throw new FormatException($"the index of topic '{topic.Name}' names the missing event {offset}");
        }

        if (!indexed.IsErased)
        {
            Store.Put(EventTables.Entries, KeyOf(indexed.Key).Number(version), RowOf(indexed));
        }
    }

    /// <summary>Remembers a dead letter, so that it is erased with its key.</summary>
    public void NoteCopy(string key, string deadLetterTopic, long offset)
    {
        if (topic.Options.IndexByKey && key.Length > 0)
        {
            Store.Put(EventTables.Copies, KeyOf(key).Text(deadLetterTopic).Number(offset), []);
        }
    }

    /// <summary>The events from one version through another, forwards or backwards. Any thread may read frozen rows and logs.</summary>
    public IEnumerable<VersionedEvent> Read(IStoreReader rows, EventLog log, string key, long lowest, long highest, bool isBackwards)
    {
        foreach (var row in EntriesOf(rows, key, lowest, highest, isBackwards))
        {
            var reader = new CompactReader(row.Value);
            var (version, offset) = (new StoreKeyReader(row.Key.AsSpan(^sizeof(long))).Number(), reader.Number());

            // An indexed dead-letter topic keeps the row of a copy that was erased with its original.
            var each = reader.IsAtEnd ? log[offset] : EventChunk.Read(ref reader, new(offset));
            if (!each.IsErased)
            {
                yield return new(version, each);
            }
        }
    }

    /// <summary>The offset of a key's event; 0 if it has no such version.</summary>
    public long OffsetOf(string key, long version) => OffsetIn(Store, key, version);

    /// <inheritdoc cref="OffsetOf"/>
    public long OffsetIn(IStoreReader rows, string key, long version) =>
        rows.Get(EventTables.Entries, KeyOf(key).Number(version)) is { } row ? new CompactReader(row).Number() : 0;

    /// <summary>The lowest version of a key at an offset or later; one after its last if there is none.</summary>
    public long FirstVersionFrom(string key, long offset) => FirstVersionIn(Store, key, offset);

    /// <inheritdoc cref="FirstVersionFrom"/>
    public long FirstVersionIn(IStoreReader rows, string key, long offset)
    {
        var (low, high) = (1L, VersionIn(rows, key) + 1);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = OffsetIn(rows, key, middle) < offset ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    public StreamSnapshot? FindSnapshot(IStoreReader rows, string key, string name) =>
        rows.Get(EventTables.Snapshots, KeyOf(key).Text(name)) is { } row
            ? FieldCoding.Decode(row, (ref from) => new StreamSnapshot(name, from.Number(), from.Text(), from.Bytes()))
            : null;

    public void Save(string key, StreamSnapshot snapshot)
    {
        var row = new RecordWriter();
        row.Number(snapshot.Version);
        row.Text(snapshot.Tag);
        row.Bytes(snapshot.Data.Span);
        Store.Put(EventTables.Snapshots, KeyOf(key).Text(snapshot.Name), row.Written.Span);
    }

    /// <summary>Erases a key's events, snapshots and dead letters.</summary>
    /// <returns>How many events the key had.</returns>
    public long Erase(string key)
    {
        long[] offsets = [.. OffsetsIn(Store, topic.Name, key)];
        if (offsets.Length > 0)
        {
            Store.PutNumbers(EventTables.ErasedVersions, HashOf(key), VersionOf(key) + 1);
            topic.Store.Watches.NoteChange(topic.Name, key);
        }

        NoteUnshortened(key);
        EraseWithCopies(key, offsets, noted: Store.RowsWithPrefix(EventTables.Copies, KeyOf(key)).Select(CopyOf));
        foreach (var table in Tables)
        {
            Store.DeletePrefix(table, KeyOf(key));
            topic.Store.ErasedRows.Add(RowRange.WithPrefix(table, KeyOf(key)));
        }

        // Delayed events are in the order of their times, and leave their bytes behind when they are delivered.
        topic.Store.ErasedRows.Add(RowRange.WithPrefix(EventTables.Delayed, new StoreKey().Text(topic.Name)));
        return offsets.Length;
    }

    public void Clear()
    {
        if (topic.Options.IndexByKey)
        {
            Table[] all = [.. Tables, EventTables.ErasedVersions, EventTables.Unshortened, EventTables.ErasureFeed];
            Array.ForEach(all, table => Store.DeletePrefix(table, new StoreKey().Text(topic.Name)));
            IndexedThrough = 0;
            topic.Store.Watches.NoteChange(topic.Name);
            topic.Store.AdvancedKeys.Add(null);
        }
    }

    private static (string Topic, long Offset) CopyOf(StoreRow row)
    {
        var parts = new StoreKeyReader(row.Key);
        _ = (parts.Text(), parts.Text());
        return (parts.Text(), parts.Number());
    }

    /// <summary>Such an erasure keeps the <see cref="BatchId"/>, so a backup must not take the batch from an earlier one.</summary>
    private void NoteUnshortened(string key)
    {
        if (key.Length > 1 || topic.Store.Earlier.OmitsUnshortenedEvents)
        {
            return;
        }

        foreach (var row in Store.RowsWithPrefix(EventTables.Entries, KeyOf(key)))
        {
            var reader = new CompactReader(row.Value);
            var offset = reader.Number();
            if (!reader.IsAtEnd && EventChunk.SizeOf(EventChunk.Read(ref reader, new(offset))) == 1)
            {
                Store.Put(EventTables.Unshortened, new StoreKey().Text(topic.Name).Number(offset), []);
            }
        }
    }

    /// <summary>Only the groups know a dead letter that is older than the index, or that was made of another dead letter.</summary>
    private void EraseWithCopies(string key, IReadOnlyCollection<long> offsets, IEnumerable<(string Topic, long Offset)> noted)
    {
        var listed = topic.Store.Earlier.ErasesOnlyNotedCopies ? [] : topic.Groups.Values.SelectMany(group => group.CopiesOf(offsets));
        var byTopic = noted.Concat(listed.Select(copy => (copy.Topic, copy.Offset))).GroupBy(copy => copy.Topic).ToList();

        // The groups forget these events now, which ends a circle of dead-letter topics.
        topic.Erase(offsets);
        foreach (var copies in byTopic)
        {
            topic.Store.TopicOf(copies.Key).Keys.EraseCopies(key, [.. copies.Select(copy => copy.Offset)]);
        }
    }

    /// <summary>A dead-letter topic that is indexed has the copies in its rows too.</summary>
    public void EraseCopies(string key, HashSet<long> offsets)
    {
        EraseWithCopies(key, offsets, noted: []);
        topic.Compactor.Erase(key, offsets);
        topic.Store.Watches.NoteChange(topic.Name, key);
        topic.Store.ErasedRows.Add(RowRange.WithPrefix(EventTables.Entries, KeyOf(key)));
        foreach (var row in topic.Options.IndexByKey ? Store.RowsWithPrefix(EventTables.Entries, KeyOf(key)) : [])
        {
            if (new CompactReader(row.Value).Number() is var offset && offsets.Contains(offset))
            {
                Store.PutNumbers(EventTables.Entries, row.Key, offset);
            }
        }
    }

    private void Add(Event added)
    {
        IndexedThrough = added.Offset.Value;
        AddTo(Store, added);
        topic.Store.Watches.NoteChange(topic.Name, added.Key);
        topic.Store.AdvancedKeys.Add(added.Key);
    }

    private void AddTo(IStore rows, Event added)
    {
        if (added.Key.Length == 0)
        {
            return;
        }

        var key = KeyOf(added.Key);
        var before = rows.Get(EventTables.Versions, key);
        var version = VersionIn(rows, added.Key, before) + 1;
        if (topic.Store.Earlier.OmitsRequestIndex)
        {
            rows.PutNumbers(EventTables.Versions, key, version);
        }
        else
        {
            rows.PutNumbers(EventTables.Versions, key, version, StreamRequests.MissingThrough(before));
            if (StreamRequests.HashOf(topic.Name, added.Key, added.Headers) is { } request)
            {
                StreamRequests.Add(rows, topic.Name, added.Key, request);
            }
        }

        rows.Put(EventTables.Entries, key.Number(version), RowOf(added));
    }

    private long VersionIn(IStoreReader rows, string key, byte[]? versionRow) =>
        (versionRow ?? rows.Get(EventTables.ErasedVersions, HashOf(key))) is { } row ? new CompactReader(row).Number() : 0;

    private static ReadOnlySpan<byte> RowOf(Event added)
    {
        var row = new RecordWriter();
        row.Number(added.Offset.Value);
        if (EventChunk.SizeOf(added) <= MaxCopiedBytes)
        {
            row.Expect((int)EventChunk.SizeOf(added) + 64);
            EventChunk.Write(row, added);
        }

        return row.Written.Span;
    }

    private StoreKey HashOf(string key) => new StoreKey().Text(topic.Name).Number((long)GroupMembers.HashOf(key));

    private StoreKey KeyOf(string key) => new StoreKey().Text(topic.Name).Text(key);

    private IEnumerable<StoreRow> EntriesOf(IStoreReader rows, string key, long lowest, long highest, bool isBackwards)
    {
        if (lowest > highest)
        {
            return [];
        }

        var from = KeyOf(key).Number(lowest).Span.ToArray();
        if (lowest < highest)
        {
            return rows.Rows(EventTables.Entries, from, KeyOf(key).Number(highest + 1).Span.ToArray(), isBackwards);
        }

        // A scan seeks in every level of the store, whereas the filters of most levels answer a lookup.
        return rows.Get(EventTables.Entries, from) is { } only ? [new(from, only)] : [];
    }
}
