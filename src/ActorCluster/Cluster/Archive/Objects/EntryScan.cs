using System.Text;
using ActorCluster.Core;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Loss;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Forgetting;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Records;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.Schedules;
using ActorCluster.Core.Spaces;
using ActorCluster.Core.StateMachine;
using ActorCluster.Core.Subscriptions;
using ActorCluster.Core.Workflows;
using ActorCluster.StateMachine;
using WireCommand = ActorCluster.Machine.Wire.Command;

namespace ActorCluster.Archive.Objects;

/// <summary>Finds the entries that help to choose the point of a restore.</summary>
/// <param name="operations">Decodes the entries.</param>
/// <param name="withSingleKeys">Whether the deletion of one key counts. Locks and queues delete keys all the time.</param>
internal sealed class EntryScan(OperationCatalog operations, bool withSingleKeys)
{
    private const int MaxKeyBytes = 200;

    public List<Deletion> Deletions { get; } = [];

    public List<ClockReset> Resets { get; } = [];

    /// <summary>When an entry's command arrived; 0 if it has none.</summary>
    public static long TimeOf(Entry entry)
    {
        var unixMs = 0L;
        for (var command = FieldsOf(entry); command.Next();)
        {
            if (command.Field == WireCommand.AtUnixMsFieldNumber)
            {
                unixMs = command.Varint();
            }
            else
            {
                command.Skip();
            }
        }

        return unixMs;
    }

    public void Add(IEnumerable<Entry> entries)
    {
        foreach (var entry in entries.Where(IsWorthDecoding))
        {
            if (operations.TryDecode(entry.Payload, out var command, out _))
            {
                Resets.AddRange(command.Operations.OfType<ResetTime>().Select(reset => new ClockReset(entry.Index.Value, reset.ToUnixMs)));
                if (Describe(command.Operations) is { } text)
                {
                    Deletions.Add(new(entry.Index.Value, command.AtUnixMs, text));
                }
            }
        }
    }

    private static WireReader FieldsOf(Entry entry) => new(entry.Kind == EntryKind.Command ? entry.Payload : default);

    /// <summary>The most frequent kinds remove nothing, and are not decoded a second time.</summary>
    private static bool IsWorthDecoding(Entry entry)
    {
        for (var command = FieldsOf(entry); command.Next();)
        {
            if (command.Field != WireCommand.OperationsFieldNumber)
            {
                command.Skip();
                continue;
            }

            var operation = new WireReader(command.Bytes());
            if (operation.Next() && operation.Field is not (LogKind.Put or LogKind.Publish or LogKind.ExtendedPublish
                or LogKind.KafkaProduce or LogKind.Receive or LogKind.AdvanceSaga or LogKind.Actors or LogKind.Forward))
            {
                return true;
            }
        }

        return false;
    }

    private static string TextOf(ReadOnlyMemory<byte> key) => Encoding.UTF8.GetString(key.Span[..Math.Min(key.Length, MaxKeyBytes)]);

    private string? Describe(IEnumerable<Operation> parts) => parts.Select(Describe).OfType<string>().ToList() switch
    {
        [] => null,
        [var only] => only,
        var all => $"{all[0]}, and {all.Count - 1} more",
    };

    private string? Describe(Operation operation) => operation switch
    {
        DeleteRange { Keys.IsSingle: true } one => withSingleKeys ? $"delete key '{TextOf(one.Keys.Key)}'" : null,
        DeleteRange { Keys.IsOpenEnded: true } rest => $"delete all keys from '{TextOf(rest.Keys.Key)}'",
        DeleteRange range => $"delete keys from '{TextOf(range.Keys.Key)}' to '{TextOf(range.Keys.End)}'",
        Txn(_, var success, var failure) => Describe(success.Concat(failure)),
        DeleteTopic topic => $"delete topic '{topic.Topic}'",
        ConfigureTopic topic when topic.Options.HasRetention || topic.Options.Compact => $"set the retention of topic '{topic.Topic}'",
        DeleteRecords records => $"delete records of topic '{records.Topic}'",
        EraseStream stream => $"erase a stream of topic '{stream.Topic}' (a restore repeats this)",
        ForgetStream stream => $"forget a stream of topic '{stream.Topic}' (a restore repeats this)",
        AcceptLoss loss => $"accept the loss of offsets {loss.First} to {loss.Last} of topic '{loss.Topic}'",
        DeleteGroup group => $"delete group '{group.Group}' of topic '{group.Topic}'",
        SeekGroup group => $"seek group '{group.Group}' of topic '{group.Topic}'",
        DeleteKafkaGroup group => $"delete Kafka group '{group.Group}'",
        DeleteSaga { EndedBeforeUnixMs: 0 } saga => $"delete saga '{saga.Id}'",
        TerminateWorkflow workflow => $"terminate workflow '{workflow.Id}'",
        PurgeWorkflow workflow => $"purge workflow '{workflow.Id}'",
        GuardedChange change => Describe(change.Guarded),
        DeleteSchedule schedule => $"delete schedule '{schedule.Name}'",
        DeleteSubscription subscription => $"delete subscription '{subscription.Group}' of topic '{subscription.Topic}'",
        DeleteSpace space => $"delete space '{space.Name}'",
        RefoundSpace { Id: not 0 } space => $"replace space '{space.Name}'",
        AuthOperation.DeleteUser user => $"delete user '{user.User}'",
        AuthOperation.DeleteRole role => $"delete role '{role.Role}'",
        _ => null,
    };
}
