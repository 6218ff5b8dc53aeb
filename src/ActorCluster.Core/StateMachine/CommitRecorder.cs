using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Links;
using ActorCluster.Core.Forgetting;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.Schedules;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows;

namespace ActorCluster.Core.StateMachine;

/// <summary>Collects the cause and the effects of one command. A command with a single effect and no cause stores nothing.</summary>
/// <param name="context">The state.</param>
/// <param name="workflowId">The instance whose commit this is; null for a client's command.</param>
internal sealed class CommitRecorder(RuleContext context, string? workflowId = null)
{
    private readonly List<CommitPart> _parts = [];
    private List<long>? _keyHashes;

    /// <summary>Operations of workflows only share an entry. A saga's transition is in the saga's own history.</summary>
    public static CommitRecorder? For(RuleContext context, Operation[] prepared) =>
        prepared is [not (WorkflowOperation or AdvanceSaga), _, ..] ? new(context) : null;

    /// <summary>Call it directly after each operation.</summary>
    public void Note(Operation operation, OperationResult result)
    {
        if (_parts.Count > CommitLinks.MaxParts)
        {
            return;
        }

        switch (operation)
        {
            case SettleEvents { Outcome: Settlement.Acknowledge, UpTo: < 1, Offsets: [var offset] } settle
                when result is TopicChanged { Count: 1 }:
                _parts.Add(new HandledPart(settle.Topic, offset, settle.Group));
                break;
            case ForgetStream:
                // A handler may have forgotten its own event, and an erased event has no links.
                _parts.RemoveAll(part => part is HandledPart(var topic, var offset, _)
                    && context.Get<EventStore>().TopicOf(topic).Log.Find(offset) is { IsErased: true });
                break;
            case ScheduleOperation schedule:
                _parts.Add(new SchedulePart(schedule.Name));
                break;
            case Publish { Events: [{ Type: "saga.started", MessageId: "" }] }:
                break; // A node adds this event to every start of a saga that has a topic.
            case Publish publish:
                NoteEvents(publish, publish.Events.Count - ((Published)result).Duplicates);
                break;
            case WorkflowOperation change when change.PartOf(result) is { } part:
                _parts.Add(part);
                break;
            case StartSaga start:
                _parts.Add(new InstancePart(InstanceRole.SagaStarted, start.Id));
                break;
            case DecidedTxn txn when workflowId is not null:
                var keys = txn.Steps.OfType<Put>().Select(put => put.Key);
                _keyHashes = [.. keys.Concat(txn.Steps.OfType<DeleteRange>().Select(delete => delete.Keys.Key)).Select(KeysPart.HashOf)];
                break;
        }
    }

    public void Finish()
    {
        if (workflowId is not null)
        {
            var hasEvents = _parts.Exists(part => part is not InstancePart);
            _parts.Insert(0, new InstancePart(hasEvents ? InstanceRole.Published : InstanceRole.WroteKeys, workflowId));
        }

        var keys = context.Get<KvStore>();
        if (keys.Reader.Revision > keys.Revision && _keyHashes is not [])
        {
            _parts.Add(new KeysPart(keys.Reader.Revision.Value, [.. _keyHashes ?? []]));
        }

        if (_parts.Count > 1 && _parts.Exists(part => !part.IsCause))
        {
            CommitLinks.Add(context, _parts);
        }
    }

    private void NoteEvents(Publish publish, int stored)
    {
        if (stored == 0)
        {
            return;
        }

        var topic = context.Get<EventStore>().TopicOf(publish.Topic);
        var dueUnixMs = publish.DueAt(context.NowUnixMs);
        if (dueUnixMs > context.NowUnixMs)
        {
            var next = topic.Delayed.Totals.NextNumber;
            _parts.Add(new DelayedPart(topic.Name, dueUnixMs, next - stored, next - 1));
        }
        else
        {
            LinkedCommit.AddEvents(_parts, new(topic.Name, topic.Log.Last - stored + 1, topic.Log.Last));
        }
    }
}
