using System.Collections.Immutable;
using ActorCluster.Core.Events.Chunks;
using ActorCluster.Core.Events.Cleanup;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Imports;
using ActorCluster.Core.Events.Links;
using ActorCluster.Core.Events.Partitions;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Topics;

/// <summary>A topic's events, options and groups. Its counters outlive it, so that no offset or generation is used twice.</summary>
internal sealed partial class Topic(string name, EventStore store)
{
    private volatile ImmutableSortedDictionary<string, ConsumerGroup> _groups =
        ImmutableSortedDictionary.Create<string, ConsumerGroup>(StringComparer.Ordinal);

    /// <summary>Groups that had not passed the first event when all were last compared.</summary>
    private Stack<ConsumerGroup>? _slowest;
    private ConsumerGroup[]? _filtered;
    private TopicPartitions? _partitions;
    private TopicTransactions? _transactions;
    private (long Own, long Partitions, long Events) _heapBytes;

    public string Name => name;

    public EventStore Store => store;

    public EventLog Log { get; } = new(store.Archive) { Topic = name };

    public MessageIds Ids { get; } = new(store.Rows, name);

    public KeyIndex Keys => field ??= new(this);

    public DelayedEvents Delayed => field ??= new(store.Rows, name);

    public TopicLinks Links => field ??= new(this);

    public ImportedRuns Imported => field ??= new(this);

    public Compactor Compactor => field ??= new(this);

    public TopicPartitions Partitions => _partitions ??= new(this);

    public TopicTransactions Transactions => _transactions ??= new(this);

    /// <summary>Whether a Kafka client has ever produced to it.</summary>
    public bool HasKafkaRecords => _partitions is { Times.MarkedFrom: > 0 };

    /// <summary>For other threads, which must not create <see cref="Partitions"/>.</summary>
    public TopicCommits? CommitsIfAny => _partitions?.Commits;

    /// <inheritdoc cref="CommitsIfAny"/>
    public int PartitionCount => _partitions?.Count ?? 1;

    /// <inheritdoc cref="TopicPartitions.Spread"/>
    public IReadOnlyList<string> Spread => _partitions?.Spread ?? [];

    /// <summary>Refuses the use of a spread topic as if it had events; null for any other topic.</summary>
    public Rejection? SpreadRejection => Spread.Count == 0
        ? null
        : new(RejectionReason.Invalid, $"topic '{name}' is spread over the spaces {string.Join(", ", Spread)}: use it in each of those");

    public TopicOptions Options { get; set; } = TopicOptions.Default;

    /// <summary>False after its deletion, and while only groups wait for it.</summary>
    public bool Exists
    {
        get;
        set
        {
            store.TopicCount += (value ? 1 : 0) - (field ? 1 : 0);
            field = value;
        }
    }

    /// <summary>The last generation that was given to a member of any of its groups.</summary>
    public long Generation { get; set; }

    /// <summary>Any thread may read it.</summary>
    public ImmutableSortedDictionary<string, ConsumerGroup> Groups
    {
        get => _groups;
        private set
        {
            store.GroupCount += value.Count - _groups.Count;
            (_groups, _filtered) = (value, null);
        }
    }

    /// <summary>When <see cref="Maintain"/> has something to do. It reads no file.</summary>
    public TopicDue Due
    {
        get
        {
            var ofGroups = _groups.IsEmpty ? long.MaxValue : _groups.Values.Min(group => group.DueUnixMs);
            var ofIds = (Ids.NextToForgetUnixMs + Options.DuplicateWindowMs) ?? long.MaxValue;
            var due = Math.Min(AwaitedAtUnixMs, Math.Min(ofGroups, ofIds));
            if (store.IsPaused)
            {
                return new(name, due);
            }

            due = Math.Min(due, Compactor.DueUnixMs);
            return !CanExpire ? new(name, due)
                : Log.KnownOldestUnixMs is { } oldest ? new(name, Math.Min(due, oldest + Options.MaxAgeMs))
                : new(name, due, Log.Freeze(), Options.MaxAgeMs);
        }
    }

    /// <inheritdoc cref="TopicDuties.AwaitedAtUnixMs"/>
    public long AwaitedAtUnixMs =>
        Keys.IsBehind || Links.IsBehind || (!store.IsPaused && (Compactor.IsBehind || HasExcess)) ? 0 : NextDelayedUnixMs;

    public long NextDelayedUnixMs => store.IsPaused ? long.MaxValue : Delayed.NextDueUnixMs;

    private bool HasExcess => _partitions is { HasExcess: true } || _transactions is { HasExcess: true };

    private bool CanExpire => Options.MaxAgeMs > 0 && Log.Count > 0 && Log.First <= Log.Stable;

    private ConsumerGroup[] Filtered => _filtered ??= [.. _groups.Values.Where(group => group.SkipsAhead)];

    public ConsumerGroup AddGroup(string group, long position)
    {
        Groups = _groups.SetItem(group, new ConsumerGroup(this, group, position));
        _groups[group].Reweigh();
        return _groups[group];
    }

    /// <summary>Unlike <see cref="AddGroup"/>, this is not for a group from a snapshot.</summary>
    public ConsumerGroup CreateGroup(string group, long position)
    {
        GroupEpochs.NoteCreation(store, name, group);
        var created = AddGroup(group, position);
        created.PassImported();
        return created;
    }

    public void RemoveGroup(string group)
    {
        GroupEpochs.NoteDeletion(store, name, group);
        Imported.NoteDeletion(group);
        _groups[group].Reweigh(isDeleted: true);
        Groups = _groups.Remove(group);
        _slowest = null;
    }

    /// <summary>Brings the store's tally up to date. Each group weighs itself.</summary>
    public void Reweigh()
    {
        var isKept = Exists || !_groups.IsEmpty;
        store.Heap.Update(HeapKind.Topics, ref _heapBytes.Own, isKept ? EventWeights.OfTopic(name) : 0);
        store.Heap.Update(HeapKind.Partitions, ref _heapBytes.Partitions, (PartitionCount - 1) * EventWeights.Partition);
        var eventBytes = isKept ? Log.HeapBytes + Ids.HeapBytes + (_transactions?.HeapBytes ?? 0) : 0;
        store.Heap.Update(HeapKind.Events, ref _heapBytes.Events, eventBytes);
    }

    public void FiltersChanged() => _filtered = null;

    /// <summary>A repeated publish is no conflict: its own events have moved the last offset and the versions.</summary>
    public Rejection? Check(Publish publish, long nowUnixMs) =>
        SpreadRejection
        ?? Compactor.Check(publish.Events)
        ?? (publish.ExpectedVersions.Count > 0 ? Keys.Check() ?? ForgottenRequests.Check(store.Rows, publish, nowUnixMs) : null)
        ?? (Unexpected(publish) is { } conflict && !publish.Events.All(each => Known(each, nowUnixMs) is not null) ? conflict : null);

    /// <summary>The conflict with a publish's expected offset or versions; null if there is none.</summary>
    public Rejection? Unexpected(Publish publish)
    {
        if (publish.ExpectedLast is not { } expected || expected.Value == Log.Last || (expected == Offset.Zero && !Exists))
        {
            return Keys.Mismatch(publish.ExpectedVersions, "nothing was published");
        }

        var message = $"the last offset of topic '{name}' is {Log.Last}, not {expected}: nothing was published";
        return new(RejectionReason.Conflict, message) { Condition = FailedConditions.OfTopic(name, expected.Value) };
    }

    public void Configure(TopicOptions options)
    {
        if (Options.Compact && !options.Compact)
        {
            Compactor.Clear();
        }

        (Exists, Options) = (true, options);
        Keys.CatchUp();
    }

    /// <summary>The entry of an event's message ID, if that was stored within the window.</summary>
    public SeenId? Known(NewEvent each, long nowUnixMs) => Ids.EntryOf(each.MessageId, nowUnixMs - Options.DuplicateWindowMs);

    /// <summary>The result of a publish that was applied before. An event without a known message ID has offset 0.</summary>
    public Published Repeat(Publish publish, long nowUnixMs)
    {
        long[] offsets = [.. publish.Events.Select(each => Known(each, nowUnixMs)?.Offset ?? 0)];
        return new(new(offsets[0]), new(offsets[^1])) { Duplicates = offsets.Length, Offsets = offsets };
    }

    /// <summary>Whether a group can stand there.</summary>
    public Rejection? Check(StartAt start) =>
        start.Kind != StartKind.Offset ? null
        : start.Value < Log.First ? EventRules.Removed(name, new(start.Value), new(Log.First))
        : TopicChangeRules.Range($"the offset in topic '{name}'", start.Value, Log.First, Log.Last + 1);

    /// <summary>Removes what the options do not keep, and moves groups past it. It stops at an open transaction.</summary>
    public void Retain(long nowUnixMs)
    {
        if (store.IsPaused)
        {
            Reweigh();
            return;
        }

        var first = Log.First;
        var through = Options.MaxEvents > 0 ? Log.Last - Options.MaxEvents : 0;
        if (CanExpire && Log.OldestUnixMs + Options.MaxAgeMs <= nowUnixMs)
        {
            through = Math.Max(through, Log.FirstSince(nowUnixMs - Options.MaxAgeMs + 1) - 1);
        }

        if (Options.RemoveConsumed && !(_groups.IsEmpty && Partitions.Commits.IsEmpty)
            && store.Projections.ThroughOf(name) is var projected && projected >= first)
        {
            var committed = Math.Min(Partitions.Commits.ConsumedThrough(), projected);
            through = Math.Max(through, _groups.IsEmpty ? committed : Math.Min(committed, ConsumedThrough()));
        }

        Remove(Math.Min(through, Log.Stable));
        Reweigh();
    }

    /// <summary>Removes the events through an offset, and more while the topic is too large.</summary>
    public void Remove(long through)
    {
        var first = Log.First;
        through = Math.Max(through, _partitions?.DropExcess() ?? 0);
        var isLimited = Options.MaxBytes > 0 && _partitions is not { HaveOwnLimits: true };
        var mayRemove = through >= first || (isLimited && Log.Bytes > Options.MaxBytes);
        if (through >= first && HasKafkaRecords)
        {
            // This may read a file, so a group that has missed events anyway does without it.
            foreach (var group in _groups.Values.Where(group => group.Missed == 0))
            {
                group.PassHidden(through);
            }
        }

        var withGaps = mayRemove && Log.Gaps > 0 && !_groups.IsEmpty ? Log.Copy() : null;
        Log.Trim(through, isLimited ? Options.MaxBytes : long.MaxValue);
        if (Log.First == first)
        {
            return;
        }

        Partitions.Trimmed(first);
        Links.Trim();
        _transactions?.ForgetAborted(Log.First - 1);
        foreach (var group in _groups.Values)
        {
            group.PassRemoved(withGaps);
            group.Reweigh();
        }
    }

    /// <summary>Turns events into gaps. Unlike after a compaction, readers that have not reached them count them as missed.</summary>
    public void DropAsMissed(long first, long last)
    {
        foreach (var group in _groups.Values)
        {
            group.Missed += Log.Measure(Math.Max(first, group.Backlog.Scanned + 1), last).Count;
        }

        Log.Drop(first, last);
        Links.Forget(first, last);
        Log.LostThrough = Math.Max(Log.LostThrough, last);
    }

    /// <summary>Hides events, and has the groups forget them.</summary>
    public void Erase(IReadOnlyCollection<long> offsets)
    {
        Log.Erase(offsets);
        foreach (var offset in offsets)
        {
            Links.Forget(offset, offset);
        }

        foreach (var group in _groups.Values)
        {
            group.Forget(offsets);
        }
    }

    public void Maintain(long nowUnixMs)
    {
        Ids.Forget(nowUnixMs - Options.DuplicateWindowMs);
        foreach (var group in _groups.Values)
        {
            group.Expire(nowUnixMs);
            group.Reweigh();
        }

        Keys.CatchUp();
        Links.Trim();
        if (store.IsPaused)
        {
            _transactions?.DropAborted();
            return;
        }

        Compactor.Step(nowUnixMs);
        _transactions?.DropAborted();
        foreach (var (key, due) in Delayed.TakeDue(nowUnixMs))
        {
            var offset = Append(due.Events[0], due.Trace, nowUnixMs);
            CommitLinks.Arrive(this, key, offset);
            store.Archive.CopiedBytes += due.Events[0].Data.Length;
            store.Announce(this, due);
        }
    }

    public void Delete()
    {
        Log.Trim(Log.Last);
        Links.Trim();
        Ids.Forget(long.MaxValue);
        Keys.Clear();
        Delayed.Clear();
        Imported.Clear();
        ImportRows.Clear(store.Rows, name);
        Partitions.Clear();
        _transactions?.Clear();
        _groups.Keys.ToList().ForEach(RemoveGroup);
        Configure(TopicOptions.Default);
        Exists = false;
    }

    public TopicStatus Status() => new(name, Log.First, Log.Last, Log.Bytes, [.. GroupNames()], Options)
    {
        Gaps = Log.Gaps,
        Delayed = Delayed.Totals.Count,
        Partitions = Partitions.Count > 1 ? Partitions.Count : null,
    };

    /// <summary>The names of its own groups and of Kafka's, in order.</summary>
    public IEnumerable<string> GroupNames() => Partitions.Commits.IsEmpty
        ? _groups.Keys
        : _groups.Keys.Union(Partitions.Commits.Groups.Select(Partitions.Commits.ShownName)).Order(StringComparer.Ordinal);

    /// <summary>Null if there is no such group.</summary>
    public GroupStatus? StatusOf(string group)
    {
        if (_groups.TryGetValue(group, out var own))
        {
            return own.Status();
        }

        var kafka = Partitions.Commits.Groups.FirstOrDefault(each => Partitions.Commits.ShownName(each) == group);
        var (position, lag) = kafka is null ? default : Partitions.Commits.ProgressOf(kafka);
        return kafka is null ? null : new(group, position, lag, 0, 0, [], null, GroupOptions.Default) { KafkaGroup = kafka };
    }

    /// <summary>The lowest position of all groups; 0 while it is known to be before the first event.</summary>
    private long ConsumedThrough()
    {
        for (; _slowest is { Count: > 0 }; _slowest.Pop())
        {
            if (_slowest.Peek().Position.Value < Log.First)
            {
                return 0;
            }
        }

        var lowest = _groups.Values.Min(group => group.Position.Value);
        _slowest = new(_groups.Values.Where(group => group.Position.Value == lowest));
        return lowest;
    }
}
