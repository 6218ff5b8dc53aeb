using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Links;

/// <summary>The row of a commit. It exists as long as one of its events, or an instance that keeps it.</summary>
internal sealed class LinkedCommit(long number, long atUnixMs, List<CommitPart> parts)
{
    private enum Tag : byte
    {
        Handled,
        Schedule,
        Entity,
        Instance,
        Events,
        Delayed,
        Keys,
    }

    public long Number => number;

    public long AtUnixMs => atUnixMs;

    public List<CommitPart> Parts => parts;

    /// <summary>How many of the events that it has acknowledged, published or delayed still exist.</summary>
    public long KeptEvents { get; set; }

    /// <summary>Whether it had too many parts to link them all.</summary>
    public bool IsPartial { get; init; }

    public bool IsKept => KeptEvents > 0 || parts.Exists(part => part is InstancePart { KeepsCommit: true });

    public static LinkedCommit Read(IStoreReader rows, long number) =>
        Find(rows, number) ?? throw new InvalidOperationException($"a link refers to commit {number}, which the store lacks");

    public static LinkedCommit? Find(IStoreReader rows, long number)
    {
        if (rows.Get(LinkTables.Commits, new StoreKey().Number(number)) is not { } row)
        {
            return null;
        }

        var reader = new CompactReader(row);
        return new(number, reader.Number(), [.. reader.List(ReadPart)]) { KeptEvents = reader.Number(), IsPartial = reader.Flag() };
    }

    /// <summary>Adds events to a list of parts, as a part of their own unless they continue another.</summary>
    public static void AddEvents(List<CommitPart> parts, EventsPart added)
    {
        for (var i = 0; i < parts.Count; i++)
        {
            if (parts[i] is EventsPart earlier && earlier.Last + 1 == added.First && earlier.Topic == added.Topic)
            {
                parts[i] = earlier with { Last = added.Last };
                return;
            }
        }

        parts.Add(added);
    }

    public ReadOnlySpan<byte> Encode()
    {
        var row = new RecordWriter();
        row.Expect(96);
        row.Number(atUnixMs);
        row.List(parts, WritePart);
        row.Number(KeptEvents);
        row.Flag(IsPartial);
        return row.Written.Span;
    }

    private static CommitPart ReadPart(ref CompactReader from) => from.Choice<Tag>() switch
    {
        Tag.Handled => new HandledPart(from.Text(), from.Number(), from.Text()),
        Tag.Schedule => new SchedulePart(from.Text()),
        Tag.Entity => new EntityPart(from.Text()),
        Tag.Instance => new InstancePart(from.Choice<InstanceRole>(), from.Text(), from.Text()),
        Tag.Events => new EventsPart(from.Text(), from.Number(), from.Number()),
        Tag.Delayed => new DelayedPart(from.Text(), from.Number(), from.Number(), from.Number()),
        _ => new KeysPart(from.Number(), from.NumberList()),
    };

    private static void WritePart(RecordWriter row, CommitPart part)
    {
        switch (part)
        {
            case HandledPart handled:
                row.Octet((byte)Tag.Handled);
                row.Text(handled.Topic);
                row.Number(handled.Offset);
                row.Text(handled.Group);
                break;
            case SchedulePart schedule:
                row.Octet((byte)Tag.Schedule);
                row.Text(schedule.Name);
                break;
            case EntityPart entity:
                row.Octet((byte)Tag.Entity);
                row.Text(entity.Id);
                break;
            case InstancePart instance:
                row.Octet((byte)Tag.Instance);
                row.Octet((byte)instance.Role);
                row.Text(instance.Id);
                row.Text(instance.SignalName);
                break;
            case EventsPart events:
                row.Octet((byte)Tag.Events);
                row.Text(events.Topic);
                row.Numbers(events.First, events.Last);
                break;
            case DelayedPart delayed:
                row.Octet((byte)Tag.Delayed);
                row.Text(delayed.Topic);
                row.Numbers(delayed.DueUnixMs, delayed.First, delayed.Last);
                break;
            case KeysPart keys:
                row.Octet((byte)Tag.Keys);
                row.Numbers(keys.Revision, keys.Hashes.Length);
                row.Numbers(keys.Hashes);
                break;
        }
    }
}
