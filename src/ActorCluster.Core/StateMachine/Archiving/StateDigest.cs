using System.Security.Cryptography;
using System.Text;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Records;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.Storage;
using static ActorCluster.Core.StateMachine.StateFormat;

namespace ActorCluster.Core.StateMachine.Archiving;

/// <summary>Hashes that are equal for all states that have applied the same entries, however each has stored them.</summary>
internal static class StateDigest
{
    /// <summary>Cheap enough for a running node. Archives store this value, so its definition must not change.</summary>
    public static long OfPositions(RuleContext state)
    {
        var sagas = state.Get<SagaStore>();
        var positions = new RecordWriter();
        positions.Numbers(state.NowUnixMs, state.Get<KvStore>().Revision.Value, sagas.CountOf(SagaStatus.Running));
        foreach (var topic in state.Get<EventStore>().AllTopics.Where(topic => topic.Exists))
        {
            positions.Text(topic.Name);
            positions.Numbers([topic.Log.First, topic.Log.Last, .. topic.Groups.Values.Select(group => group.Position.Value)]);
        }

        return (long)StableId.Of(positions.Written.Span);
    }

    /// <summary>Reads the whole state. Only values from the same release are comparable.</summary>
    public static string OfContent(ReplicatedState state)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using (var cursor = state.BeginSnapshotBeside(state.EventArchive.Files))
        {
            // Each member cuts its events into other chunks, and the last block counts the blocks.
            while (cursor.Next() is { } block)
            {
                hash.AppendData((Block)block.Span[0] is Block.Events or Block.End ? [] : block.Span[BlockHeaderSize..]);
            }
        }

        var record = new RecordWriter();
        foreach (var topic in state.Context.Get<EventStore>().AllTopics.Where(topic => topic.Exists))
        {
            hash.AppendData(Encoding.UTF8.GetBytes($"{topic.Name} {topic.Log.First} {topic.Log.Last} {topic.Ids.Count} {topic.Options}"));
            foreach (var each in topic.Log.Between(topic.Log.First, topic.Log.Last).Where(each => !each.IsErased))
            {
                record.Clear();
                record.Number(each.Offset.Value);
                EventChunk.Write(record, each);
                hash.AppendData(record.Written.Span);
            }

            foreach (var group in topic.Groups.Values)
            {
                record.Clear();
                GroupRecords.Capture(topic.Name, group)(record);
                hash.AppendData(record.Written.Span);
            }
        }

        return Convert.ToHexStringLower(hash.GetCurrentHash());
    }
}
