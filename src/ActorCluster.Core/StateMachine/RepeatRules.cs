using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Records;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.StateMachine;

/// <summary>
/// Decides what a known message ID means in a command that has a condition, writes keys or has starts. Dropping only the event would
/// report a lost append as stored, or write a key without its event.
/// <code>
/// put k=1, publish A as "x"   → applied
/// put k=1, publish A as "x"   → a repeat: succeeds and changes nothing
/// put k=2, publish A as "x"   → conflict: A belongs to another write
/// put k=1, publish B as "x"   → conflict: "x" has other data
/// </code>
/// </summary>
internal static class RepeatRules
{
    /// <summary>Each <see cref="ICommitWrite"/> has a further number.</summary>
    private enum Effect : byte
    {
        Put = 1,
        Delete = 2,
        Publish = 3,
        StartSaga = 4,
    }

    /// <summary>A saga's transition is exempt: the saga's own state lets it happen once.</summary>
    public static bool AppliesTo(Operation[] prepared) =>
        Array.Exists(prepared, static each => each is KvOperation or StartSaga or RequireKeys or Publish { HasCondition: true })
        && Array.Exists(prepared, static each => each is Publish publish && publish.Events.Any(added => added.MessageId.Length > 0))
        && prepared[0] is not AdvanceSaga;

    /// <summary>Prepares without a check what a repeat skips: plain writes, a stream's condition, or a commit's other writes.</summary>
    public static Operation? Unchecked(Operation operation) => operation switch
    {
        Txn([], var writes, []) when writes.All(each => each is Put or DeleteRange) => new DecidedTxn(Succeeded: true, writes),
        RequireStreamVersion or ICommitWrite { IsInCommit: true } => operation,
        _ => null,
    };

    /// <summary>Checks a command, and replaces its prepared operations with those to apply.</summary>
    public static Rejection? Decide(Operation[] prepared, EventStore events, long nowUnixMs, out bool isRepeat)
    {
        var effects = new RecordWriter();
        Describe(effects, prepared);
        var digest = StableId.Of(effects.Written.Span);
        isRepeat = prepared.OfType<Publish>()
            .Any(publish => publish.Events.Any(each => events.TopicOf(publish.Topic).Known(each, nowUnixMs)?.Digest.Command == digest));
        if (!isRepeat && FindConflict(prepared, events, nowUnixMs) is { } conflict)
        {
            return conflict;
        }

        for (var i = 0; i < prepared.Length; i++)
        {
            prepared[i] = prepared[i] switch
            {
                Publish publish => isRepeat ? new RepeatedPublish(publish) : publish with { CommandDigest = digest },
                KvOperation keys when isRepeat => WithoutWrites(keys),
                ICommitWrite { IsInCommit: true } when isRepeat => new SkippedWrite(PutResult.Plain),
                var other => other,
            };
        }

        return null;
    }

    private static Rejection? FindConflict(Operation[] prepared, EventStore events, long nowUnixMs)
    {
        var (hasWrites, hasNewEvents) = (Array.Exists(prepared, Writes), false);
        Dictionary<(string Topic, string Id), NewEvent> added = [];
        Rejection? unexpected = null;
        foreach (var publish in prepared.OfType<Publish>())
        {
            var topic = events.TopicOf(publish.Topic);
            unexpected ??= topic.Unexpected(publish);
            foreach (var each in publish.Events)
            {
                var (known, name) = (topic.Known(each, nowUnixMs), (topic.Name, each.MessageId));
                hasNewEvents |= known is null;
                var isGivenTwice = each.MessageId.Length > 0 && !added.TryAdd(name, each);
                var problem = known is { } seen ? Compare(topic, seen, each, hasWrites)
                    : isGivenTwice && EventDigest.Of(added[name]) != EventDigest.Of(each) ? "is given to two different events"
                    : null;
                if (problem is not null)
                {
                    return new(
                        RejectionReason.Conflict, $"message ID '{each.MessageId}' of topic '{topic.Name}' {problem}: nothing was changed");
                }
            }
        }

        // Known IDs excuse a wrong expected offset or version only if the command adds nothing to any topic.
        return hasNewEvents ? unexpected : null;
    }

    private static string? Compare(Topic topic, SeenId seen, NewEvent again, bool hasWrites)
    {
        ulong? stored = seen.Digest != default ? seen.Digest.Content
            : topic.Log.Find(seen.Offset) is { IsGap: false, IsLost: false } kept ? EventDigest.Of(kept)
            : null;
        return stored is null ? $"was used at offset {seen.Offset}, whose event is removed and cannot be compared"
            : stored != EventDigest.Of(again) ? $"was used at offset {seen.Offset} with other data, type or key"
            : hasWrites ? $"was used at offset {seen.Offset} by a request with other writes"
            : null;
    }

    private static bool Writes(Operation operation) =>
        operation is Put or DeleteRange or StartSaga or ICommitWrite { IsInCommit: true }
        || (operation is DecidedTxn txn && txn.Steps.Any(Writes));

    private static KvOperation WithoutWrites(KvOperation operation) => operation switch
    {
        Put => new SkippedWrite(PutResult.Plain),
        DeleteRange => new SkippedWrite(new DeleteRangeResult(0, [])),
        DecidedTxn txn => txn with { Steps = [.. txn.Steps.Select(WithoutWrites)] },
        _ => operation,
    };

    /// <summary>Conditions are left out, because a caller may read again before it repeats. A saga compares its input itself.</summary>
    private static void Describe(RecordWriter effects, IEnumerable<Operation> operations)
    {
        foreach (var operation in operations)
        {
            switch (operation)
            {
                case DecidedTxn txn:
                    Describe(effects, txn.Steps);
                    break;
                case Put put:
                    effects.Octet((byte)Effect.Put);
                    effects.Bytes(put.Key.Span);
                    effects.Numbers((long)StableId.Of(put.Value.Span), put.Lease, put.IgnoreValue ? 1 : 0, put.IgnoreLease ? 1 : 0);
                    break;
                case DeleteRange delete:
                    effects.Octet((byte)Effect.Delete);
                    effects.Bytes(delete.Keys.Key.Span);
                    effects.Bytes(delete.Keys.End.Span);
                    break;
                case StartSaga start:
                    effects.Octet((byte)Effect.StartSaga);
                    effects.Text(start.Id);
                    break;
                case ICommitWrite { IsInCommit: true } write:
                    write.Describe(effects);
                    break;
                case Publish { Events: [{ Type: "saga.started", MessageId: "" }] }:
                    break; // A node adds this event to the start of a new saga, and leaves it out of a repeat.
                case Publish publish:
                    foreach (var each in publish.Events)
                    {
                        effects.Octet((byte)Effect.Publish);
                        effects.Text(publish.Topic);
                        effects.Text(each.MessageId);
                        effects.Number((long)EventDigest.Of(each));
                    }

                    break;
            }
        }
    }
}
