using ActorCluster.ReadModels.Stores;
using ActorCluster.Settings;

namespace ActorCluster.ReadModels.Sources;

/// <summary>A source of read models, in this node's own state. One object feeds one table, and hands out each batch once.</summary>
internal abstract class ChangeSource(ReadModelParts parts) : IDisposable
{
    protected const int MaxBatchBytes = 4 << 20;

    protected ReadModelParts Parts => parts;

    public static ChangeSource Of(ModelSource source, ReadModelParts parts) => source.Kind switch
    {
        SourceKind.Topic => new TopicSource(source.Name, parts),
        SourceKind.Keys => new KeySource(source.Name, parts),
        _ => new SagaSource(source.Name, parts),
    };

    /// <summary>The position that tables need to show all changes so far.</summary>
    /// <param name="at">Where they are.</param>
    public abstract Task<long> HeadAsync(Checkpoint at);

    /// <summary>The changes after the table's position.</summary>
    public abstract Task<ChangeBatch> NextAsync(ReadModelTable table, int maxChanges);

    /// <summary>Calls back once after the next change, unless the event stream tells of this source.</summary>
    public virtual void WakeAfter(Checkpoint at, Action wake)
    {
    }

    /// <summary>Whether tables were made of another history than this cluster's: before a restore, or by another cluster.</summary>
    /// <param name="record">The tables.</param>
    /// <param name="asksLeader">False trusts tables that are ahead of this node.</param>
    public async Task<bool> IsForeignAsync(ModelRecord record, bool asksLeader = true)
    {
        var contains = record.At.Position == 0 ? true : await ContainsAsync(record.At);
        if (contains is null && asksLeader)
        {
            await parts.CatchUpAsync(Consistency.Linearizable);
            contains = await ContainsAsync(record.At) ?? false;
        }

        return contains == false || record.Cluster != parts.Owner;
    }

    /// <summary>Catches up with the leader if this node's state has not reached a position.</summary>
    public async Task ReachAsync(Checkpoint at)
    {
        if (at.Position > 0 && await ContainsAsync(at) is null)
        {
            await parts.CatchUpAsync(Consistency.Linearizable);
        }
    }

    public virtual void Dispose()
    {
    }

    /// <summary>False if something else stands at the position; null if this node has not reached it.</summary>
    protected abstract Task<bool?> ContainsAsync(Checkpoint at);
}
