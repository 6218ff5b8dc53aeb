using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Cleanup;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Records;
using Kind = ActorCluster.Events.Wire.TopicChange.KindOneofCase;

namespace ActorCluster.Events;

/// <summary>Translates each <see cref="TopicChange"/> and its result to its form in the log, and back.</summary>
internal static class TopicChangeTranslation
{
    /// <exception cref="FormatException">It has no kind that is known here.</exception>
    public static TopicChange ToCore(Wire.TopicChange wire) => wire.KindCase switch
    {
        Kind.ConfigureTopic => new ConfigureTopic(wire.Topic, ToCore(wire.ConfigureTopic)),
        Kind.DeleteTopic => new DeleteTopic(wire.Topic),
        Kind.Maintain => new MaintainTopic(wire.Topic),
        Kind.ConfigureGroup => new ConfigureGroup(wire.Topic, wire.Group, ToCore(wire.ConfigureGroup), ToCore(wire.ConfigureGroup.From)),
        Kind.DeleteGroup => new DeleteGroup(wire.Topic, wire.Group),
        Kind.Seek => new SeekGroup(wire.Topic, wire.Group, ToCore(wire.Seek)),
        Kind.Receive => new ReceiveEvents(wire.Topic, wire.Group, wire.Receive.Member, wire.Receive.MaxEvents)
        {
            RedeliverAfterMs = wire.Receive.RedeliverAfterMs,
            FallbackRedeliverAfterMs = wire.Receive.FallbackRedeliverAfterMs,
            OnePerKey = wire.Receive.OnePerKey,
            Rejoin = wire.Receive.Rejoin,
            CreateAt = wire.Receive.CreateAt is { } start ? ToCore(start) : null,
        },
        Kind.Settle => new SettleEvents(
            wire.Topic, wire.Group, wire.Settle.Member, wire.Settle.Generation, (Settlement)wire.Settle.Outcome, wire.Settle.Offsets)
        {
            UpTo = wire.Settle.UpTo,
            DelayMs = wire.Settle.HasDelayMs ? wire.Settle.DelayMs : null,
            Reason = wire.Settle.Reason,
        },
        Kind.Leave => new LeaveGroup(wire.Topic, wire.Group, wire.Leave.Member, wire.Leave.Generation),
        Kind.Redrive => new RedriveGroup(wire.Topic, wire.Group, wire.Redrive.Offsets, wire.Redrive.Discard),
        _ => throw new FormatException("a change of a topic without a kind"),
    };

    /// <exception cref="FormatException">The bytes are not of <see cref="LogKind.QualifiedChange"/>.</exception>
    public static TopicChange ReadQualified(ReadOnlyMemory<byte> bytes)
    {
        var (wire, numbers, laterOptions) = EventKinds.ReadQualified(bytes);
        return (ChangeCoding.WithLaterOptions(ToCore(wire), laterOptions), numbers) switch
        {
            ((ConfigureTopic or ConfigureGroup) and var replace, []) => replace,
            (ConfigureTopic update, [var only]) => update with { Only = OptionsOf(only) },
            (ConfigureGroup update, [var only]) => update with { Only = OptionsOf(only) },
            (ReceiveEvents receive, []) => receive with { IsAscending = true, IsScanShort = true, StandsIn = true },
            (SettleEvents settle, _) => settle with { Deliveries = numbers },
            _ => throw new FormatException($"a change of kind {wire.KindCase} cannot be qualified"),
        };
    }

    /// <summary>The simplest kind of operation that can express the change.</summary>
    public static Machine.Wire.Operation OperationOf(TopicChange change) => change switch
    {
        ConfigureTopic topic when CleanupCoding.IsNeeded(topic) => EventKinds.Qualified(
            ToWire(change), topic.Only is { } only ? [(int)only] : [], ChangeCoding.LaterOptionsOf(change), LogKind.CleanupOptions),
        ConfigureTopic { Only: { } only } => EventKinds.Qualified(ToWire(change), [(int)only], ChangeCoding.LaterOptionsOf(change)),
        ConfigureGroup { Only: { } only } => EventKinds.Qualified(ToWire(change), [(int)only], ChangeCoding.LaterOptionsOf(change)),
        ConfigureTopic or ConfigureGroup when ChangeCoding.LaterOptionsOf(change) is { } later =>
            EventKinds.Qualified(ToWire(change), [], later),
        IHandCoded coded => WireOperations.Of(coded),
        DeclareInterest declare => WireOperations.Of(
            declare.IgnoredTypes is [] ? LogKind.DeclareInterest : LogKind.DeclareIgnoredTypes, ChangeCoding.Encode(declare).Span),
        ReceiveEvents { Ticket: not 0 } next => WireOperations.Of(LogKind.ReceiveNext, ReceiveNext.Encode(next).Span),
        ReceiveEvents { IsAscending: true } => EventKinds.Qualified(ToWire(change), []),
        SettleEvents { Deliveries: { } deliveries } => EventKinds.Qualified(ToWire(change), deliveries),
        _ => new() { TopicChange = ToWire(change) },
    };

    public static Wire.TopicChange ToWire(TopicChange change)
    {
        Wire.TopicChange wire = change switch
        {
            ConfigureTopic configure => new() { ConfigureTopic = ToWire(configure.Options) },
            DeleteTopic => new() { DeleteTopic = new() },
            MaintainTopic => new() { Maintain = new() },
            ConfigureGroup configure => new() { ConfigureGroup = ToWire(configure.Options, configure.From) },
            DeleteGroup => new() { DeleteGroup = new() },
            SeekGroup seek => new() { Seek = ToWire(seek.To) },
            ReceiveEvents receive => new() { Receive = ReceiveOf(receive) },
            SettleEvents settle => new() { Settle = SettleOf(settle) },
            LeaveGroup leave => new() { Leave = new() { Member = leave.Member, Generation = leave.Generation } },
            RedriveGroup redrive => new() { Redrive = new() { Offsets = { redrive.Offsets }, Discard = redrive.Discard } },
            _ => throw new ArgumentOutOfRangeException(nameof(change), change, "a change that has no wire form"),
        };
        (wire.Topic, wire.Group) = (change.Topic, (change as GroupChange)?.Group ?? "");
        return wire;
    }

    public static Wire.TopicChanged ToWire(TopicChanged changed) => new()
    {
        Position = changed.Position.Value,
        IsNew = changed.IsNew,
        Count = changed.Count,
        Gone = changed.Gone,
        NotHeld = { changed.NotHeld },
    };

    public static TopicChanged ToCore(Wire.TopicChanged wire) =>
        new(new Offset(wire.Position)) { IsNew = wire.IsNew, Count = wire.Count, Gone = wire.Gone, NotHeld = wire.NotHeld };

    public static Wire.Received ToWire(Received received) => new()
    {
        Generation = received.Generation,
        RedeliverAfterMs = received.RedeliverAfterMs,
        Epoch = received.Epoch,
        Events = { received.Events.Select(each => EventsTranslation.ToWire(each.Event)) },
        Deliveries = { received.Events.Select(each => each.Delivery) },
    };

    public static Received ToCore(Wire.Received wire) => new(
        wire.Generation,
        [.. wire.Events.Zip(wire.Deliveries, (each, delivery) => new DeliveredEvent(EventsTranslation.ToCore(each), delivery))],
        wire.RedeliverAfterMs)
    {
        Epoch = wire.Epoch,
    };

    private static ChangedOptions OptionsOf(int flags) =>
        Enum.GetValues<ChangedOptions>().Aggregate(flags, (rest, known) => rest & ~(int)known) == 0
            ? (ChangedOptions)flags
            : throw new FormatException($"{nameof(ChangedOptions)} has no value {flags}");

    private static StartAt ToCore(Wire.Start? wire) => wire is null ? StartAt.First : new((StartKind)wire.Kind, wire.Value);

    private static Wire.Start ToWire(StartAt start) => new() { Kind = (Wire.Start.Types.Kind)start.Kind, Value = start.Value };

    private static TopicOptions ToCore(Wire.TopicConfiguration wire) => new()
    {
        MaxAgeMs = wire.MaxAgeMs,
        MaxBytes = wire.MaxBytes,
        MaxEvents = wire.MaxEvents,
        RemoveConsumed = wire.RemoveConsumed,
        DuplicateWindowMs = wire.DuplicateWindowMs,
    };

    private static Wire.TopicConfiguration ToWire(TopicOptions options) => new()
    {
        MaxAgeMs = options.MaxAgeMs,
        MaxBytes = options.MaxBytes,
        MaxEvents = options.MaxEvents,
        RemoveConsumed = options.RemoveConsumed,
        DuplicateWindowMs = options.DuplicateWindowMs,
    };

    private static GroupOptions ToCore(Wire.GroupConfiguration wire) => new()
    {
        RedeliverAfterMs = wire.RedeliverAfterMs,
        SessionTimeoutMs = wire.SessionTimeoutMs,
        MaxAttempts = wire.MaxAttempts,
        BackoffMs = wire.BackoffMs,
        MaxBackoffMs = wire.MaxBackoffMs,
        DeadLetterTopic = wire.DeadLetterTopic.Length > 0 ? wire.DeadLetterTopic : null,
        BlockKey = wire.BlockKey,
        Webhook = wire.Webhook is { } hook ? new Webhook(hook.Url, hook.Secret, hook.CloudEvents) : null,
    };

    private static Wire.GroupConfiguration ToWire(GroupOptions options, StartAt from) => new()
    {
        From = ToWire(from),
        RedeliverAfterMs = options.RedeliverAfterMs,
        SessionTimeoutMs = options.SessionTimeoutMs,
        MaxAttempts = options.MaxAttempts,
        BackoffMs = options.BackoffMs,
        MaxBackoffMs = options.MaxBackoffMs,
        DeadLetterTopic = options.DeadLetterTopic ?? "",
        BlockKey = options.BlockKey,
        Webhook = options.Webhook is { } hook ? new() { Url = hook.Url, Secret = hook.Secret, CloudEvents = hook.CloudEvents } : null,
    };

    private static Wire.Receive ReceiveOf(ReceiveEvents receive) => new()
    {
        Member = receive.Member,
        MaxEvents = receive.MaxEvents,
        RedeliverAfterMs = receive.RedeliverAfterMs,
        FallbackRedeliverAfterMs = receive.FallbackRedeliverAfterMs,
        OnePerKey = receive.OnePerKey,
        Rejoin = receive.Rejoin,
        CreateAt = receive.CreateAt is { } start ? ToWire(start) : null,
    };

    private static Wire.Settle SettleOf(SettleEvents settle)
    {
        var wire = new Wire.Settle
        {
            Member = settle.Member,
            Generation = settle.Generation,
            Outcome = (Wire.Settle.Types.Outcome)settle.Outcome,
            Offsets = { settle.Offsets },
            UpTo = settle.UpTo,
            Reason = settle.Reason,
        };
        if (settle.DelayMs is { } delay)
        {
            wire.DelayMs = delay;
        }

        return wire;
    }
}
