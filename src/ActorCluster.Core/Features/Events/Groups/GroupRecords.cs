using ActorCluster.Core.Records;

namespace ActorCluster.Core.Events.Groups;

/// <summary>
/// A consumer group in a snapshot. Lists stand after their length; an empty text stands for none. Braces repeat to the end.
/// <code>
/// group   := topic name position (0 | 1 member last until)
/// sharing := length options scanned missed (member generation heard)… open… (offset copy)… {offset ticket}
/// open    := offset key due blocking deliveries failures holder copy (at member reason silent)…
/// copy    := "" | topic offset key
/// routing := topic name is-paused expired filter
/// interests := topic name length owns-filter (member until (0 | 1 filter) type…)… (offset assignee)… {member ignored-type…}
/// </code>
/// </summary>
internal static class GroupRecords
{
    /// <summary>Takes a group as it is now, to be written later.</summary>
    public static Action<RecordWriter> Capture(string topic, ConsumerGroup group)
    {
        var (position, exclusive) = (group.Position.Value, group.Exclusive);
        var isPlain = group is { Missed: 0, DeadLetters.Count: 0, Backlog: { Count: 0, Members.All.Count: 0 } }
            && group.Options == GroupOptions.Default;
        var sharing = isPlain ? default : SharingOf(group);
        var (isPaused, expired, filter) = (group.IsPaused, group.Expired, group.Options.Filter);
        var interests = group.Interests.IsUnused ? default : InterestsOf(group);
        return block =>
        {
            block.Octet((byte)(isPlain ? EventRecord.PlainGroup : EventRecord.Group));
            block.Text(topic);
            block.Text(group.Name);
            block.Numbers(position, exclusive is null ? 0 : 1);
            if (exclusive is not null)
            {
                block.Text(exclusive.Member);
                block.Numbers(exclusive.Last.Value, exclusive.UntilUnixMs);
            }

            if (!isPlain)
            {
                block.Bytes(sharing.Span);
            }

            if (isPaused || expired > 0 || filter is not null)
            {
                block.Octet((byte)EventRecord.Routing);
                block.Text(topic);
                block.Text(group.Name);
                block.Numbers(isPaused ? 1 : 0, expired);
                GroupFilter.Write(block, filter ?? GroupFilter.Empty);
            }

            if (!interests.IsEmpty)
            {
                block.Octet((byte)EventRecord.Interests);
                block.Text(topic);
                block.Text(group.Name);
                block.Bytes(interests.Span);
            }
        };
    }

    public static void ReadInterests(ref CompactReader record, EventStore store)
    {
        var group = store.Open(record.Text()).Groups.GetValueOrDefault(record.Text())
            ?? throw new FormatException("a member has no group");
        var reader = new CompactReader(record.Bytes());
        group.Interests.OwnsGroupFilter = reader.Flag();
        for (var left = reader.Count(); left > 0; left--)
        {
            var member = reader.Text();
            var untilUnixMs = reader.Number();
            var filter = GroupFilter.ReadOptional(ref reader);
            group.Interests.Set(member, new(filter, reader.Texts(), ignoredTypes: []) { UntilUnixMs = untilUnixMs });
        }

        for (var left = reader.Count(); left > 0; left--)
        {
            var open = group.Backlog.Find(reader.Number()) ?? throw new FormatException("an assigned event is not open");
            group.Backlog.Assign(open, reader.Text());
        }

        while (!reader.IsAtEnd)
        {
            var member = reader.Text();
            var read = group.Interests.ByMember.GetValueOrDefault(member) ?? throw new FormatException("ignored types have no member");
            group.Interests.Set(member, new(read.Filter, read.HandledTypes, reader.Texts()) { UntilUnixMs = read.UntilUnixMs });
        }
    }

    public static void ReadRouting(ref CompactReader reader, EventStore store)
    {
        var group = store.Open(reader.Text()).Groups.GetValueOrDefault(reader.Text()) ?? throw new FormatException("a filter has no group");
        (group.IsPaused, group.Expired) = (reader.Flag(), reader.Number());
        group.Options = group.Options with { Filter = GroupFilter.Read(ref reader) };
    }

    public static void Read(ref CompactReader reader, EventStore store, EventRecord kind)
    {
        var group = store.Open(reader.Text()).AddGroup(reader.Text(), reader.Number());
        group.Exclusive = reader.Flag() ? new GroupDelivery(reader.Text(), new Offset(reader.Number()), reader.Number()) : null;
        if (kind == EventRecord.Group)
        {
            ReadSharing(new CompactReader(reader.Bytes()), group);
        }
    }

    private static Memory<byte> InterestsOf(ConsumerGroup group)
    {
        var writer = new RecordWriter();
        writer.Numbers(group.Interests.OwnsGroupFilter ? 1 : 0, group.Interests.ByMember.Count);
        foreach (var (member, interest) in group.Interests.ByMember)
        {
            writer.Text(member);
            writer.Number(interest.UntilUnixMs);
            writer.Optional(interest.Filter, GroupFilter.Write);
            writer.Texts([.. interest.HandledTypes]);
        }

        writer.Number(group.Backlog.Assignments.Count);
        foreach (var (offset, member) in group.Backlog.Assignments)
        {
            writer.Number(offset);
            writer.Text(member);
        }

        foreach (var (member, interest) in group.Interests.ByMember.Where(each => each.Value.IgnoredTypes.Count > 0))
        {
            writer.Text(member);
            writer.Texts([.. interest.IgnoredTypes]);
        }

        return writer.Take();
    }

    private static Memory<byte> SharingOf(ConsumerGroup group)
    {
        var (writer, backlog) = (new RecordWriter(), group.Backlog);
        Write(writer, group.Options);
        writer.Numbers(backlog.Scanned, group.Missed, backlog.Members.All.Count);
        foreach (var member in backlog.Members.All)
        {
            writer.Text(member.Name);
            writer.Numbers(member.Generation, member.HeardUnixMs);
        }

        writer.Number(backlog.Count);
        foreach (var open in backlog.InOrder())
        {
            Write(writer, open);
        }

        writer.Number(group.DeadLetters.Count);
        foreach (var (offset, copy) in group.DeadLetters)
        {
            writer.Number(offset);
            Write(writer, copy);
        }

        foreach (var open in backlog.InOrder().Where(open => open.Ticket != 0))
        {
            writer.Numbers(open.Offset, open.Ticket);
        }

        return writer.Take();
    }

    private static void ReadSharing(CompactReader reader, ConsumerGroup group)
    {
        group.Options = ReadOptions(ref reader);
        var backlog = group.Backlog = new GroupBacklog(group.Position.Value, reader.Number());
        group.Missed = reader.Number();
        for (var left = reader.Count(); left > 0; left--)
        {
            backlog.Members.Add(reader.Text(), reader.Number()).HeardUnixMs = reader.Number();
        }

        for (var left = reader.Count(); left > 0; left--)
        {
            backlog.Add(ReadOpen(ref reader, backlog.Members));
        }

        for (var left = reader.Count(); left > 0; left--)
        {
            group.DeadLetters[reader.Number()] = ReadCopy(ref reader) ?? throw new FormatException("a dead letter has no topic");
        }

        while (!reader.IsAtEnd)
        {
            var open = backlog.Find(reader.Number()) ?? throw new FormatException("a ticket's event is not open");
            open.Ticket = reader.Number();
        }
    }

    private static void Write(RecordWriter writer, GroupOptions options)
    {
        writer.Numbers(options.RedeliverAfterMs, options.SessionTimeoutMs, options.MaxAttempts, options.BackoffMs, options.MaxBackoffMs);
        writer.Flag(options.BlockKey);
        writer.Text(options.DeadLetterTopic ?? "");
        writer.Text(options.Webhook?.Url ?? "");
        if (options.Webhook is { } webhook)
        {
            writer.Text(webhook.Secret);
            writer.Flag(webhook.CloudEvents);
        }
    }

    private static GroupOptions ReadOptions(ref CompactReader reader) => new()
    {
        RedeliverAfterMs = reader.Number(),
        SessionTimeoutMs = reader.Number(),
        MaxAttempts = (int)reader.Number(),
        BackoffMs = reader.Number(),
        MaxBackoffMs = reader.Number(),
        BlockKey = reader.Flag(),
        DeadLetterTopic = reader.Text() is { Length: > 0 } topic ? topic : null,
        Webhook = reader.Text() is { Length: > 0 } url ? new Webhook(url, reader.Text(), reader.Flag()) : null,
    };

    private static void Write(RecordWriter writer, OpenEvent open)
    {
        writer.Numbers(open.Offset, (long)open.Key, open.DueUnixMs, open.IsBlocking ? 1 : 0, open.Deliveries, open.Failures);
        writer.Text(open.Holder?.Name ?? "");
        Write(writer, open.Copy);
        writer.List(open.History, static (to, attempt) =>
        {
            to.Number(attempt.AtUnixMs);
            to.Text(attempt.Member);
            to.Text(attempt.Reason);
            to.Flag(attempt.IsSilent);
        });
    }

    private static OpenEvent ReadOpen(ref CompactReader reader, GroupMembers members) => new(reader.Number(), (ulong)reader.Number())
    {
        DueUnixMs = reader.Number(),
        IsBlocking = reader.Flag(),
        Deliveries = (int)reader.Number(),
        Failures = (int)reader.Number(),
        Holder = members.Find(reader.Text()),
        Copy = ReadCopy(ref reader),
        History = reader.List(static (ref from) => new FailedAttempt(from.Number(), from.Text(), from.Text(), from.Flag())),
    };

    private static void Write(RecordWriter writer, DeadLetter? copy)
    {
        writer.Text(copy?.Topic ?? "");
        if (copy is not null)
        {
            writer.Numbers(copy.Offset, (long)copy.Key);
        }
    }

    private static DeadLetter? ReadCopy(ref CompactReader reader) =>
        reader.Text() is { Length: > 0 } topic ? new DeadLetter(topic, reader.Number(), (ulong)reader.Number()) : null;
}
