using ActorCluster.Journal;
using ActorCluster.Journal.Segments;
using ActorCluster.Tests.Journal;

namespace ActorCluster.Tests.Seeded;

/// <summary>What a seed's disks are like.</summary>
/// <param name="MaxFlush">The longest write.</param>
/// <param name="MaxNotice">How long it may take at most until the writer hears that its write is on the disk.</param>
/// <param name="Lies">It says that a write is on the disk before it is. Nothing may rely on such a disk; a run on it must be found out.</param>
internal sealed record DiskProfile(TimeSpan MaxFlush, TimeSpan MaxNotice, bool Lies = false)
{
    /// <summary>The shortest write.</summary>
    public TimeSpan MinFlush { get; init; }

    /// <summary>Small by default, so that a short run seals and deletes many segments.</summary>
    public int SegmentBytes { get; init; } = 16 << 10;

    /// <inheritdoc cref="SeededJournalFolder.SkipsFlushes"/>
    public bool SkipsFlushes { get; init; }

    /// <summary>A planted bug: hidden events are deleted.</summary>
    public bool DropsHold { get; init; }

    /// <summary>A planted bug: a purge rewrites no file.</summary>
    public bool LeavesTraces { get; init; }

    public static readonly DiskProfile Good = new(TimeSpan.FromMilliseconds(2), TimeSpan.FromMilliseconds(1));
}

/// <summary>What goes wrong with a node's next write.</summary>
internal enum DiskFault
{
    None,

    /// <summary>It fails, and so does everything after it for a while. Whether it is on the disk nobody knows.</summary>
    Fail,

    /// <summary>It is refused and surely not on the disk.</summary>
    Reject,

    /// <summary>It takes seconds.</summary>
    Stall,
}

/// <summary>An event as it stands on the disk.</summary>
internal sealed record StoredEvent(string PersistenceId, long SequenceNr, object Event);

/// <summary>Events of one persistence ID, and the journal's code that appends them.</summary>
internal sealed record SeededWrite(IReadOnlyList<StoredEvent> Events, Action<SegmentLog> Append)
{
    public string PersistenceId => Events[0].PersistenceId;
}

/// <summary>One node's disk with the real journal's files, and a list of the events that they must have. It outlives processes.</summary>
/// <param name="name">Its name in the trace.</param>
internal sealed class SeededDisk(string name)
{
    private readonly SortedDictionary<string, SegmentLog> _logs = new(StringComparer.Ordinal);
    private readonly Random _segmentIds = new(1);
    private readonly List<StoredEvent> _stored = [];
    private readonly List<SeededWrite> _unflushed = [];

    /// <summary>Events of interrupted writes. The next read shows whether they are on the disk.</summary>
    private readonly List<StoredEvent> _inDoubt = [];
    private bool _isBroken;

    public string Name => name;

    public DiskProfile Profile { get; set; } = DiskProfile.Good;

    /// <summary>Strikes the next write.</summary>
    public DiskFault Next { get; set; }

    public bool IsFull { get; set; }

    /// <summary>It has failed or refused a write of the present process.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>The default log has lost events, and is not rebuilt yet.</summary>
    public bool IsDamaged { get; private set; }

    /// <summary>No write is under way.</summary>
    public bool IsIdle => _unflushed.Count == 0;

    public IReadOnlyList<StoredEvent> Stored => _stored;

    /// <summary>Hears of every event that has reached the disk.</summary>
    public Action<StoredEvent>? Written { get; set; }

    /// <summary>Hears that a repair has replaced <see cref="Stored"/>.</summary>
    public Action? Rebuilt { get; set; }

    public SegmentLog LogOf(string persistenceId) =>
        _logs.GetValueOrDefault(persistenceId) ?? Mount(persistenceId, new($"/seeded/{name}/{persistenceId}"));

    public SeededJournalFolder FolderOf(string persistenceId) => (SeededJournalFolder)LogOf(persistenceId).Folder;

    /// <summary>Another disk, with what is on this one now.</summary>
    public SeededDisk Copy()
    {
        var copy = new SeededDisk(name) { Profile = Profile };
        copy._stored.AddRange(_stored);
        copy._inDoubt.AddRange(_inDoubt);
        _logs.Keys.ToList().ForEach(id => copy.Mount(id, FolderOf(id).Copy()));
        return copy;
    }

    public void ReplaceWithDamaged(SeededJournalFolder folder)
    {
        Mount(SegmentLogs.DefaultId, folder);
        IsDamaged = true;
    }

    /// <summary>Reads a log, and checks that it has every event that was confirmed.</summary>
    public JournalScan Open(SeededLoop loop, string persistenceId)
    {
        _unflushed.FindAll(write => write.PersistenceId == persistenceId).ForEach(write => Complete(write));
        var scan = LogOf(persistenceId).Open();
        Note(_inDoubt.Where(each => each.PersistenceId == persistenceId && each.SequenceNr <= scan.Highest));
        _inDoubt.RemoveAll(each => each.PersistenceId == persistenceId);

        // An unfinished repair leaves nothing behind.
        _stored.RemoveAll(each => IsDamaged && each.PersistenceId == persistenceId && each.SequenceNr > scan.Highest);
        var confirmed = _stored.FindLast(each => each.PersistenceId == persistenceId)?.SequenceNr ?? 0;
        if (!IsDamaged && (scan.Damage is not null || scan.Highest != confirmed))
        {
            loop.Fail($"the journal of {name} ends at event {scan.Highest}, but had confirmed {confirmed}. {scan.Damage?.Problem}");
        }

        return scan;
    }

    /// <param name="process">The writing process.</param>
    /// <param name="write">The write.</param>
    /// <param name="ended">Gets null once the write is on the disk, or else its failure.</param>
    public void Write(SeededProcess process, SeededWrite write, Action<Exception?> ended)
    {
        var loop = process.Loop;
        var fault = _isBroken || IsFull ? DiskFault.Reject : Next;
        Next = DiskFault.None;
        if (fault != DiskFault.None)
        {
            HasFailed |= fault != DiskFault.Stall;
            loop.Trace.Say(process.Name, $"disk: {fault}");
        }

        if (fault == DiskFault.Fail)
        {
            _isBroken = true;
            Later(TimeSpan.FromMilliseconds(loop.Random.Next(1, 3000)), () => _isBroken = false);
            Interrupt(write, loop.Random);
        }

        if (fault is DiskFault.Reject or DiskFault.Fail)
        {
            Later(Span(loop, Profile.MaxFlush), () => ended(new IOException("the disk has failed")));
            return;
        }

        _unflushed.Add(write);
        if (Profile.Lies)
        {
            Later(Span(loop, Profile.MaxNotice), () => ended(null));
            Later(Profile.MaxFlush + TimeSpan.FromMilliseconds(200), () => Complete(write));
            return;
        }

        var flush = fault == DiskFault.Stall
            ? TimeSpan.FromMilliseconds(loop.Random.Next(500, 6000))
            : Profile.MinFlush + Span(loop, Profile.MaxFlush - Profile.MinFlush);
        Later(flush, () =>
        {
            var failure = Complete(write);
            Later(Span(loop, Profile.MaxNotice), () => ended(failure));
        });

        void Later(TimeSpan delay, Action action) => loop.At(loop.Now + delay, new SeededTimer(process, action));
    }

    /// <returns>The failure, if there is one.</returns>
    public IOException? Hide(string persistenceId, long through) =>
        Profile.DropsHold ? Delete(persistenceId, through) : FailureOf(() => LogOf(persistenceId).Hide(through));

    /// <returns>The failure, if there is one.</returns>
    public IOException? Delete(string persistenceId, long toSequenceNr, bool leavesNoTrace = false)
    {
        if (FailureOf(() => LogOf(persistenceId).Delete(toSequenceNr, leavesNoTrace && !Profile.LeavesTraces)) is { } failure)
        {
            return failure;
        }

        var last = _stored.FindLast(stored => stored.PersistenceId == persistenceId);
        _stored.RemoveAll(stored => stored.PersistenceId == persistenceId && stored.SequenceNr <= toSequenceNr && stored != last);
        if (IsDamaged && persistenceId == SegmentLogs.DefaultId)
        {
            IsDamaged = false;
            Rebuilt?.Invoke();
        }

        return null;
    }

    /// <summary>The process is gone, in the middle of its writes. Mostly the machine has lost its power too.</summary>
    public void Crash(SeededLoop loop, bool mayLosePower)
    {
        foreach (var write in Profile.Lies ? [] : _unflushed)
        {
            Interrupt(write, loop.Random);
        }

        if (mayLosePower && loop.Random.Next(4) > 0)
        {
            loop.Trace.Say(name, $"disk: loses its power during {_unflushed.Count} writes");
            _logs.Keys.ToList().ForEach(id => FolderOf(id).LosePower(loop.Random));
        }

        _unflushed.Clear();
        (_isBroken, HasFailed, Next) = (false, false, DiskFault.None);
    }

    private static TimeSpan Span(SeededLoop loop, TimeSpan most) => TimeSpan.FromTicks(loop.Random.NextInt64(most.Ticks + 1));

    private static IOException? FailureOf(Action change)
    {
        try
        {
            change();
            return null;
        }
        catch (IOException cause)
        {
            return cause;
        }
    }

    private SegmentLog Mount(string persistenceId, SeededJournalFolder folder) =>
        _logs[persistenceId] = new(folder, Profile.SegmentBytes, _segmentIds);

    private void Interrupt(SeededWrite write, Random random)
    {
        FolderOf(write.PersistenceId).ChangesUntilFailure = random.Next(5);
        FailureOf(() => write.Append(LogOf(write.PersistenceId)));
        FolderOf(write.PersistenceId).ChangesUntilFailure = null;
        _inDoubt.AddRange(write.Events);
    }

    private IOException? Complete(SeededWrite write)
    {
        if (!_unflushed.Remove(write))
        {
            return null;
        }

        FolderOf(write.PersistenceId).SkipsFlushes = Profile.SkipsFlushes;
        var failure = FailureOf(() => write.Append(LogOf(write.PersistenceId)));
        Note(failure is null ? write.Events : []);
        return failure;
    }

    private void Note(IEnumerable<StoredEvent> events)
    {
        foreach (var stored in events)
        {
            _stored.Add(stored);
            (IsDamaged ? null : Written)?.Invoke(stored);
        }
    }
}
