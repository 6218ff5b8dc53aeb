using ActorCluster.Journal.Segments;
using Akka.Actor;
using Akka.Persistence;

namespace ActorCluster.Journal;

/// <summary>
/// The Akka.Persistence plugin for a node's logs and registers. Each persistence ID has its own files and its own
/// <see cref="SegmentWriter"/>, so one space's damage or slow flush does not reach another.
/// </summary>
/// <remarks>
/// It implements the journal protocol itself, because <c>AsyncWriteJournal</c> adds a task, a timer and a further actor to each write.
/// A folder for each ID does not suit an application's own persistent actors, which may be many. Their requests go to
/// <see cref="SqliteJournal"/>.
/// </remarks>
internal sealed class SegmentJournal : JournalRouter
{
    private const string OtherPlugin = "akka.persistence.journal.actorcluster";

    private readonly SegmentLogs _logs = SegmentLogs.Of(Context.System)!;

    protected override IActorRef Other => Persistence.Instance.Apply(Context.System).JournalFor(OtherPlugin);

    protected override Props PropsOfWriter(string persistenceId)
    {
        var log = _logs[persistenceId];
        return ActorProps.Of(() => new SegmentWriter(log));
    }

    protected override void OnClosed(string persistenceId) => _logs.Forget(persistenceId);
}
