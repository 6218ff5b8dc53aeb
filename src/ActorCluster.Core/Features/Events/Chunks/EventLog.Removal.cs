using System.Runtime.InteropServices;

namespace ActorCluster.Core.Events.Chunks;

/// <content>How events leave the log, and how chunks are replaced.</content>
internal sealed partial class EventLog
{
    /// <summary>Removes events up to and with an offset, and then more while the rest is too large and more than one.</summary>
    public void Trim(long through, long maxBytes = long.MaxValue)
    {
        var passed = 0;
        while (First <= through || (Bytes > maxBytes && Count > 1 && First < FirstOpen))
        {
            var chunk = passed < _chunks.Count ? _chunks[passed] : null;
            if (chunk?.First == First && (chunk.Last <= through || IsTooLargeWithout(chunk)))
            {
                Pass(chunk.Last, chunk.Kept);
            }
            else if (OutlineFrom(First) is var next && next?.Offset == First)
            {
                Pass(First, new(1, next.Value.Bytes));
            }
            else
            {
                Pass(Math.Min((next?.Offset - 1) ?? Last, First <= through ? through : Last), default);
            }

            while (passed < _chunks.Count && First > _chunks[passed].Last)
            {
                archive.Usage.Forget(_chunks[passed++]);
            }
        }

        _chunks = _chunks.RemoveRange(0, passed);
        if (First > Last)
        {
            _tail = [];
            _tailBytes = 0;
            _outline = new();
        }

        // A chunk goes whole only if the removal continues after it. Otherwise its last gaps stay, as at a member with other chunks.
        bool IsTooLargeWithout(EventChunk chunk) =>
            Bytes - chunk.Bytes > maxBytes && Count - chunk.Kept.Count > 1 && chunk.Last < FirstOpen;

        void Pass(long last, EventTally events)
        {
            Gaps -= last - First + 1 - events.Count;
            Bytes -= events.Bytes;
            First = last + 1;
        }
    }

    /// <summary>Hides events at once. Their bytes go when their chunks are next written.</summary>
    public void Erase(IEnumerable<long> offsets)
    {
        var stored = _chunks.Count > 0 ? _chunks[0].First : TailFirst;
        foreach (var same in offsets.Where(offset => offset >= stored).GroupBy(IndexOf))
        {
            if (same.Key < _chunks.Count)
            {
                Replace(same.Key, _chunks[same.Key].Edited(same, [], _chunks[same.Key].Kept));
                continue;
            }

            foreach (var offset in same)
            {
                _tail[(int)(offset - TailFirst)] = this[offset].Erased();
            }
        }
    }

    /// <summary>Counts the events from one offset through another. It reads at most the chunks at the two ends.</summary>
    public EventTally Measure(long from, long through) =>
        PartsOf(from, through).Aggregate(default(EventTally), (sum, part) => sum + part.Events);

    /// <summary>Turns the events from one offset through another into gaps.</summary>
    public void Drop(long from, long through) => Drop(PartsOf(from, through));

    /// <summary>Turns events into gaps without reading them.</summary>
    /// <param name="parts">Each lies within one chunk or the tail, and says exactly what the log still has there.</param>
    public void Drop(IEnumerable<(OffsetRange Range, EventTally Events)> parts)
    {
        Seal(EventChunk.FullBytes);
        foreach (var same in parts.GroupBy(part => IndexOf(part.Range.First)))
        {
            var dropped = same.Aggregate(default(EventTally), (sum, part) => sum + part.Events);
            var chunk = _chunks.ElementAtOrDefault(same.Key);
            if (chunk?.First < First && archive.Losses.Contains(chunk))
            {
                // Retention has counted a part of this chunk by stand-ins, so it must count the rest too.
                continue;
            }

            Gaps += dropped.Count;
            Bytes -= dropped.Bytes;
            archive.UnfiledDroppedBytes += chunk?.Place is null ? dropped.Bytes : 0;
            _outline = new();
            if (chunk is not null)
            {
                Replace(same.Key, chunk.Edited([], same.Select(part => part.Range), chunk.Kept - dropped));
                continue;
            }

            foreach (var (range, _) in same)
            {
                for (var offset = range.First; offset <= range.Last; offset++)
                {
                    _tail[(int)(offset - TailFirst)] = Event.Gap(offset);
                }
            }
        }
    }

    /// <summary>A quiet topic keeps its tail for long, so the tail must not be slices of large arrays that the log has dropped.</summary>
    public void DetachTail()
    {
        for (var i = 0; i < _tail.Count; i++)
        {
            var each = _tail[i];
            var ofForm = each.Form is { } form ? Math.Max(ArrayBytesOf(form.Key.GetValueOrDefault()), ArrayBytesOf(form.Headers)) : 0;
            if (Math.Max(ofForm, ArrayBytesOf(each.Data)) > each.Data.Length + EventChunk.FullBytes)
            {
                _tail[i] = EventChunk.Of(new(each.Offset.Value, each.Offset.Value), each.AtUnixMs, [each]).Decode()[0];
            }
        }
    }

    public void JoinGaps() => _chunks = Gaps > 0 ? ChunkMoves.JoinGaps(_chunks) : _chunks;

    public void Move(ChunkMoves moves) => _chunks = moves.ApplyTo(_chunks, archive.Usage);

    /// <summary>Replaces a chunk that cannot be read with another member's copy of its events.</summary>
    /// <returns>False if the chunk has changed, or the member has dropped more or fewer events than this log so far.</returns>
    public bool TryHeal(EventChunk damaged, IEnumerable<Event> copies)
    {
        var index = IndexOf(damaged.First);
        if (_chunks.ElementAtOrDefault(index) != damaged)
        {
            return false;
        }

        var range = new OffsetRange(Math.Max(First, damaged.First), damaged.Last);
        List<Event> events = [.. damaged.EventsFrom([.. copies], range.First)];
        if (EventTally.Of(events) != RetainedOf(damaged))
        {
            return false;
        }

        Replace(index, EventChunk.Of(range, damaged.LastAtUnixMs, events));
        return true;
    }

    private static int ArrayBytesOf(ReadOnlyMemory<byte> slice) => MemoryMarshal.TryGetArray(slice, out var at) ? at.Array!.Length : 0;

    /// <summary>A batch in memory keeps its entry's whole array alive, and a snapshot would store it without compression.</summary>
    private static long UnfiledBytesOf(EventChunk chunk) =>
        chunk.Batch is null ? chunk.StoredLength : Math.Max(chunk.Bytes + (chunk.Kept.Count * FrameBytes), ArrayBytesOf(chunk.Stored()));

    private IEnumerable<(OffsetRange Range, EventTally Events)> PartsOf(long from, long through)
    {
        for (from = Math.Max(from, First); from <= Math.Min(through, Last);)
        {
            var chunk = FindChunk(from);
            var range = new OffsetRange(from, Math.Min(through, chunk?.Last ?? Last));
            yield return (range, range == chunk?.Range ? chunk.Kept : EventTally.Of(Between(from, range.Last)));
            from = range.Last + 1;
        }
    }

    private void Replace(int index, EventChunk chunk)
    {
        archive.Usage.Replace(_chunks[index], chunk);
        _chunks = _chunks.SetItem(index, chunk);
    }
}
