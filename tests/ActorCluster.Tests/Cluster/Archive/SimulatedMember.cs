using ActorCluster.Archive.Writing;
using ActorCluster.Backups;
using ActorCluster.Backups.Incremental;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Storage;
using ActorCluster.Hosting;
using ActorCluster.StateMachine;
using Xunit;

namespace ActorCluster.Tests.Archive;

/// <summary>A member that applies a shared list of committed entries when it is told to.</summary>
internal sealed class SimulatedMember(List<Entry> log, Random random) : IArchiveSource
{
    public ReplicatedState State { get; } = new();

    public long Applied => State.Applied.Index.Value;

    public long DroppedThrough { get; set; }

    public int BatchesRead { get; private set; }

    public Func<Entry, Entry> Served { get; set; } = entry => entry;

    public void CatchUp() => log[(int)Applied..].ForEach(entry => Assert.Null(FeatureList.Operations.Replay(entry, State)));

    public Task<T> InspectAsync<T>(Func<RuleContext, T> read) => Task.FromResult(read(State.Context));

    public Task<IReadOnlyList<Entry>?> ReadAsync(long after, long through, CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<Entry>?>(
            after < DroppedThrough ? null : [.. log[(int)after..(int)through].Take(random.Next(1, 6)).Select(Served)]);

    public Task CopyStateAsync(BaseWriter writer, IReadOnlyList<SideRecord> side) =>
        BackupWriter.WriteAsync(State, writer.WriteAsync, side.ToAsyncEnumerable(), batch => writer.AddAsync(batch.Id, () =>
        {
            BatchesRead++;
            return batch.Read();
        }));
}
