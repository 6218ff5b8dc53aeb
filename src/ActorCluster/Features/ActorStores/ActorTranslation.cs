using ActorCluster.ActorStores.Wire;
using ActorCluster.Client;
using ActorCluster.Core.ActorStores;
using Google.Protobuf;

namespace ActorCluster.ActorStores;

/// <summary>Between actors.proto and the rules.</summary>
internal static class ActorTranslation
{
    public const string NoKind = "a change of an actor without a kind";

    /// <exception cref="FormatException">A change has no kind.</exception>
    public static ChangeActors ToCore(Changes changes) =>
        new(changes.Store, [.. changes.Items.Select(ToCore)], new ActorLimits(changes.QuotaBytes, changes.MaxBytesPerId));

    public static ActorQuery ToCore(PageRequest request)
    {
        var (range, tag) = (new PageRange(request.After, request.Through, request.Max), request.HasTag ? request.Tag : null);
        return request.HasId ? new EventsOfIdQuery(request.Store, request.Id, range)
            : request.Ids ? new PersistenceIdsQuery(request.Store, range)
            : request.CountsBack ? new CountBackQuery(request.Store, tag, range)
            : new EventsOfTagQuery(request.Store, tag, range);
    }

    public static ActorQuery ToCore(SnapshotRequest request) =>
        new ActorSnapshotQuery(request.Store, request.Id, ToCore(request.Bounds ?? new SnapshotBounds()), request.Part);

    public static Outcomes ToWire(ActorsChanged changed) => new() { Items = { changed.Refusals.Select(ToWire) } };

    public static PageReply ToWire(ActorPage page) => new()
    {
        Next = page.Next,
        End = page.End,
        Events = { page.Events.Select(ToWire) },
        Ids = { page.Ids },
        DeletedThrough = page.DeletedThrough,
        Counted = page.Counted,
    };

    public static SnapshotReply ToWire(FoundSnapshot found) => new()
    {
        LastWrite = found.LastWrite,
        Piece = found.Head is not { } head ? null : new SnapshotPiece
        {
            Identity = head.Identity,
            SequenceNr = head.SequenceNr,
            Ticks = head.Ticks,
            Parts = head.Parts,
            Data = UnsafeByteOperations.UnsafeWrap(found.Data),
        },
    };

    private static ActorChange ToCore(Change change) => change switch
    {
        { Append: { } append } =>
            new AppendEvents(change.Id, change.Write, append.Writer, append.First, append.Last, [.. append.Events.Select(ToCore)]),
        { HasDeleteEventsThrough: true } => new DeleteEvents(change.Id, change.DeleteEventsThrough),
        { SaveSnapshot: { } piece } => new SaveSnapshotPart(
            change.Id,
            change.Write,
            change.Previous,
            new SnapshotHead(piece.Identity, piece.SequenceNr, piece.Ticks, piece.Parts),
            piece.Part,
            piece.Data.Memory),
        { DeleteSnapshots: { } bounds } => new DeleteSnapshots(change.Id, change.Write, change.Previous, ToCore(bounds)),
        _ => throw new FormatException(NoKind),
    };

    private static NewActorEvent ToCore(StoredEvent each) => new(each.SequenceNr, each.Tags, each.Body.Memory);

    private static SnapshotRange ToCore(SnapshotBounds bounds) =>
        new(bounds.MinSequenceNr, bounds.MaxSequenceNr, bounds.MinTicks, bounds.MaxTicks);

    private static StoredEvent ToWire(ActorEvent each) => new()
    {
        Id = each.Id,
        SequenceNr = each.SequenceNr,
        Offset = each.Offset,
        Tags = { each.Tags },
        Body = UnsafeByteOperations.UnsafeWrap(each.Body),
    };

    private static Outcome ToWire(ActorRefusal? refusal) => new()
    {
        Code = refusal?.Reason switch
        {
            null => "",
            ActorRefusalReason.Conflict => ErrorCodes.Conflict,
            ActorRefusalReason.NoSpace => ErrorCodes.NoSpace,
            _ => ErrorCodes.Invalid,
        },
        Message = refusal?.Message ?? "",
    };
}
