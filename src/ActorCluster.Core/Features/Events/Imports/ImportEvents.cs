using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Events.Imports;

/// <summary>An event that comes from elsewhere. Its original time is among its headers.</summary>
/// <param name="Line">Where it stands in the input, for errors.</param>
/// <param name="Event">Its content.</param>
internal sealed record ImportedEvent(long Line, NewEvent Event)
{
    public TraceContext? Trace { get; init; }

    /// <summary>The version that it must get in its key's stream; 0: the next.</summary>
    public long Version { get; init; }

    /// <summary>Whether the stream's earlier versions were erased, so that it begins with this event.</summary>
    public bool IsAfterErasure { get; init; }

    /// <inheritdoc cref="ImportedRun"/>
    public string[] PendingFor { get; init; } = [];

    public bool HasVersion => Version > 0 && Event.Key.Length > 0;
}

/// <summary>
/// Appends the next events of an import. They are history: groups pass over them, and sagas do not hear them. Their message IDs are not
/// compared, because a topic can hold one ID twice. Instead the import's progress commits with them, so each is stored once.
/// </summary>
/// <param name="Topic">The topic, which is created if it is missing.</param>
/// <param name="Id">Names the import among those of the topic.</param>
/// <param name="After">How many events of the input come before these.</param>
/// <param name="Digest">The client's hash of the input through these events.</param>
/// <param name="Events">At least one.</param>
internal sealed record ImportEvents(string Topic, long Id, long After, long Digest, IReadOnlyList<ImportedEvent> Events) : RuleOperation
{
    public override string Subject => $"an import into topic '{Topic}'";

    public static ImportEvents Decode(ReadOnlyMemory<byte> bytes) => ChangeCoding.Whole(bytes, static (ref from) =>
        new ImportEvents(from.Text(), from.Number(), from.Number(), from.Number(), from.List(ReadEvent)));

    public ReadOnlyMemory<byte> Encode()
    {
        var writer = new RecordWriter();
        writer.Text(Topic);
        writer.Numbers(Id, After, Digest);
        writer.List(Events, static (to, each) =>
        {
            to.Bytes(PublishCoding.Encode(new("", [each.Event]) { Trace = each.Trace }).Span);
            to.Numbers(each.Line, each.Version);
            to.Flag(each.IsAfterErasure);
            to.Texts(each.PendingFor);
        });
        return writer.Written;
    }

    public override Rejection? Check(RuleContext context)
    {
        if (Names.Check("topic", Topic) is { } rejection)
        {
            return rejection;
        }

        var rows = new ImportRows(context.Store, Topic, Id);
        if (IsRepeat(rows.Progress))
        {
            return null;
        }

        if (rows.Progress.Events != After)
        {
            return new(RejectionReason.Conflict,
                $"the import into topic '{Topic}' is at event {rows.Progress.Events}, not {After}: "
                + "it runs twice, or the topic was deleted or restored. Run it again");
        }

        var topic = context.Get<EventStore>().TopicOf(Topic);
        return CheckTopic(topic) ?? new ImportPlan(topic, rows, Events).Rejection;
    }

    public override OperationResult Apply(RuleContext context)
    {
        var rows = new ImportRows(context.Store, Topic, Id);
        var before = rows.Progress;
        if (IsRepeat(before))
        {
            return new ImportAdvanced(before);
        }

        var topic = context.Get<EventStore>().Open(Topic);
        var plan = new ImportPlan(topic, rows, Events);
        topic.Configure(topic.Options with { IndexByKey = plan.IsIndexed });
        Append(topic, plan.Accepted, context.NowUnixMs);
        plan.LeftOut.ForEach(rows.LeaveOut);
        rows.Progress = new(
            After + Events.Count, Digest, before.LeftOutEvents + Events.Count - plan.Accepted.Count,
            before.LeftOutStreams + plan.LeftOut.Count);
        foreach (var group in topic.Groups.Values)
        {
            group.SkipFiltered();
        }

        // This applies the retention, and wakes the topic's readers.
        context.Get<INestedCommands>().Apply([new MaintainTopic(Topic)]);
        return new ImportAdvanced(rows.Progress);
    }

    private static ImportedEvent ReadEvent(ref CompactReader reader)
    {
        var single = PublishCoding.Decode(reader.Bytes());
        return new(reader.Number(), single.Events is [var only] ? only : throw new FormatException("an imported event is not one event"))
        {
            Trace = single.Trace,
            Version = reader.Number(),
            IsAfterErasure = reader.Flag(),
            PendingFor = reader.Texts(),
        };
    }

    private static void Append(Topic topic, List<ImportedEvent> events, long nowUnixMs)
    {
        var first = topic.Log.Last + 1;
        for (var i = 0; i < events.Count; i++)
        {
            var each = events[i];
            if (each is { HasVersion: true, IsAfterErasure: true, Version: > 1 })
            {
                topic.Keys.BeginAfter(each.Event.Key, each.Version - 1);
            }

            var offset = topic.Append(each.Event, each.Trace, nowUnixMs);
            if (i + 1 == events.Count || !events[i + 1].PendingFor.SequenceEqual(each.PendingFor))
            {
                topic.Imported.Add(new(first, offset, each.PendingFor));
                first = offset + 1;
            }
        }
    }

    private bool IsRepeat(ImportProgress progress) => progress.Events == After + Events.Count && progress.Digest == Digest;

    /// <summary>The end of a transaction would tell sagas of all events behind it.</summary>
    private Rejection? CheckTopic(Topic topic)
    {
        if (topic.Log.FirstOpen != long.MaxValue)
        {
            return new(RejectionReason.NotReady, $"topic '{Topic}' takes no import while a Kafka transaction writes to it");
        }

        // An earlier batch has checked the events before its own.
        if (topic.Options.Compact && !topic.Imported.CoverAllFrom(After == 0 ? topic.Log.First : topic.Log.Last))
        {
            return new(RejectionReason.Conflict,
                $"topic '{Topic}' is compacted, and the import could replace its published events with older values: "
                + "export the topic, delete and create it, and import the older file first");
        }

        var needsIndex = topic.Options.IndexByKey || Events.Any(each => each.HasVersion);
        return topic.SpreadRejection ?? (needsIndex ? topic.Keys.Check() : null);
    }
}

internal sealed record ImportAdvanced(ImportProgress Progress) : LocalResult;
