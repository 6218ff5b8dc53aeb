using ActorCluster.Archive.Objects;
using ActorCluster.Backups;
using ActorCluster.Backups.Incremental;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Spaces;
using ActorCluster.Core.StateMachine.Archiving;
using ActorCluster.Core.Storage;
using ActorCluster.Machine;
using ActorCluster.Upkeep;

namespace ActorCluster.Archive.Writing;

/// <summary>Gives the archive's writers a running replica.</summary>
/// <param name="log">The replica.</param>
/// <param name="committed">Its entries.</param>
/// <param name="view">Its view.</param>
/// <param name="cluster">The default space's group.</param>
/// <param name="group">The ID of a named space's group; null for the default space.</param>
/// <param name="time">Stamps commands.</param>
internal sealed class ReplicaSource(
    IReplica log, ICommittedEntries committed, NodeView view, ReplicaGroup cluster, ulong? group, TimeProvider time) : IArchiveSource
{
    private const int ObjectBytes = 4 << 20;

    public long Applied => view.Machine.Applied.Index.Value;

    /// <summary>The archive may then have the last copy of some data.</summary>
    public bool IsDamaged => view.Damage.Problem is not null;

    public bool HasUnreadableEvents => view.Counts?.Losses.HasDamage == true;

    private string Id => History.IdOf(group ?? cluster.ClusterId);

    /// <summary>Catches up with the earlier leaders, and begins the history if none of them has.</summary>
    public async Task<History> OpenAsync(CancellationToken cancellation)
    {
        await log.CatchUpAsync(Consistency.Linearizable, cancellation);
        if ((await ReadStartsAsync()).LastOrDefault()?.Id != Id)
        {
            await MarkAsync(cancellation);
        }

        var starts = await ReadStartsAsync();
        var ancestors = starts[..^1].ConvertAll(start => start.Id);
        return new(History.IdOf(cluster.ClusterId), Id, view.SpaceName ?? Space.Default, starts[^1].Index, starts[^1].UnixMs, ancestors);
    }

    /// <summary>After the first call, the entry only advances the log's clock.</summary>
    public async Task MarkAsync(CancellationToken cancellation) =>
        (await log.ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), ArchiveKinds.ToWire(new(Id))), cancellation)).EnsureSuccess();

    public Task<T> InspectAsync<T>(Func<RuleContext, T> read) => log.InspectAsync(read);

    public async Task<IReadOnlyList<Entry>?> ReadAsync(long after, long through, CancellationToken cancellation)
    {
        List<Entry> entries = [];
        for (var bytes = 0L; after + entries.Count < through && bytes < ObjectBytes;)
        {
            if (await committed.ReadAsync(new(after + entries.Count), cancellation) is not { } page)
            {
                return entries.Count > 0 ? entries : null;
            }

            if (page.Entries.Count == 0)
            {
                throw new ReadUnavailableException("the log has not confirmed its applied entries yet");
            }

            entries.AddRange(page.Entries.TakeWhile(entry => entry.Index.Value <= through));
            bytes += page.Entries.Sum(entry => entry.Payload.Length);
        }

        return entries;
    }

    public Task CopyStateAsync(BaseWriter writer, IReadOnlyList<SideRecord> side) =>
        BlockingThreads.RunAsync(() => BackupWriter.WriteAsync(log, writer.WriteAsync, side.ToAsyncEnumerable(), writer.AddAsync));

    private Task<List<HistoryStart>> ReadStartsAsync() => InspectAsync(state => OpenHistory.AllIn(state.Store));
}
