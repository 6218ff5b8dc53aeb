using ActorCluster.Journal.Marked;
using ActorCluster.Journal.Segments;
using Akka.Actor;
using Akka.Persistence;

namespace ActorCluster.Journal;

/// <summary>
/// Passes the requests of a node's logs and registers on to its SQL plugin, and keeps a <see cref="JournalMark"/> for each outside the
/// database. A database that has lost commits reports no error, so only the mark reveals the loss.
/// </summary>
internal sealed class MarkedJournal : JournalRouter
{
    private readonly SqlMarks _marks = SqlMarks.Of(Context.System)!;

    protected override IActorRef Other { get; } = Persistence.Instance.Apply(Context.System).JournalFor("");

    /// <summary>The registers may not be used for months after an upgrade or a move, and their loss must be noticed too.</summary>
    protected override void PreStart() =>
        Open(SegmentLogs.RegistersId, ActorRefs.Nobody).Tell(new MarkWriter.CreateMark(SegmentLogs.RegistersId));

    protected override Props PropsOfWriter(string persistenceId) =>
        ActorProps.Of(() => new MarkWriter(Other, _marks.FolderOf(persistenceId), _marks.PlaceOf(persistenceId)));
}
