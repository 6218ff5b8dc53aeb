using ActorCluster.Core.Raft;
using ActorCluster.Core.Raft.Log;
using ActorCluster.Journal.Segments;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;

namespace ActorCluster.Replication.Persistence;

/// <content>
/// Replaces a damaged journal. Its intact entries go to the member, which returns a whole log. That log is appended under the old promises,
/// and then the old events are deleted. Only the deletion ends the damage, so after a crash before it the repair begins again.
/// </content>
internal sealed partial class JournalActor
{
    private MemberMessage.JournalDamaged? _damaged;

    private void RecoverDamaged(object message)
    {
        switch (message)
        {
            case JournalDamage damage:
                // A running member has applied the lost entries, so it cannot go on without them.
                damage = damage with { EndsEarly = damage.EndsEarly && !isAgain };
                _damaged = new(new LogRepair(settings.Name, PromiseCopy.Decode(damage.Summary!.Value)), damage);
                break;
            case JournalEvent intact when !_hasFailed:
                RecoverIntact(intact, _damaged!.Repair);
                break;
            case RecoveryCompleted when !_hasFailed:
                _member.Tell(_damaged!);
                break;
        }
    }

    private void RecoverIntact(JournalEvent intact, LogRepair repair)
    {
        if (repair.Promises.IsOfOtherData(intact))
        {
            // A repair would delete that journal.
            _hasFailed = true;
            var what = $"do not belong to the journal in {DataDirectory.JournalPlace(settings)}, which is another member's or cluster's";
            fault.Report(DataErrorMessages.Text(settings, what), null, NodeFailureKind.Refused);
            return;
        }

        if (LastSequenceNr > _damaged!.Damage.SummarizedThrough)
        {
            repair.Promises.Apply(intact);
        }

        if (intact is JournalEvent.EntriesAppended piece)
        {
            repair.Recover(piece);
        }
    }

    private void Repair(object message)
    {
        switch (message)
        {
            case JournalRebuilt rebuilt:
                WriteRebuilt(new(rebuilt.Events), new PromiseCopy(_damaged!.Repair.Promises).Summary, replaced: LastSequenceNr);
                break;
            case DeleteMessagesSuccess:
                _log.Warning("The journal is repaired: {0}. It now has {1}", _damaged!.Damage.Problem, _recovered);
                _damaged = null;
                OnRecover(RecoveryCompleted.Instance);
                break;
            case DeleteMessagesFailure failure:
                Fail("the journal could not replace its damaged events", failure.Cause);
                break;
            case Status.Failure unreadable:
                OnRecoveryFailure(unreadable.Cause);
                break;
            case PurgeJournal:
                Sender.Tell(false);
                break;
        }
    }

    /// <summary>Each event is a write of its own, so that no buffer holds the whole log.</summary>
    private void WriteRebuilt(Queue<JournalEvent> events, JournalSummary summary, long replaced)
    {
        if (!events.TryDequeue(out var next))
        {
            DeleteMessages(replaced);
            return;
        }

        PersistAsync(new Summarized(next, summary), _ =>
        {
            Recovered(next);
            WriteRebuilt(events, summary, replaced);
        });
    }
}
