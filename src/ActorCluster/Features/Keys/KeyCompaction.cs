using ActorCluster.Core.Keys;
using ActorCluster.Core.Kv;
using ActorCluster.Machine;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Keys;

/// <summary>
/// Compacts old versions of keys. Each compaction copies the list of kept changes, so it waits for a quarter more than is to be kept.
/// </summary>
/// <param name="replica">The replicated state.</param>
/// <param name="keep">How many revisions stay readable.</param>
internal sealed class KeyCompaction(IReplica replica, long keep)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private long _compacted;

    /// <summary>These do not count as kept.</summary>
    public Func<LostRevisions> Lost { get; init; } = () => LostRevisions.None;

    public async Task RunOnceAsync(CancellationToken cancellation)
    {
        var one = new RangeQuery(new ReadRange(new KeyRange("a"u8.ToArray(), default)) { CountOnly = true });
        var newest = (await replica.ReadAsync(one, Consistency.Local, cancellation)).Revision;
        var to = Lost().CountBack(new(newest), keep);
        if (to > _compacted + (keep / 4))
        {
            var answer = await replica.ExecuteAsync(CommandBytes.Compact(to), cancellation);
            if (answer.Failure?.Code != Code.Compacted)
            {
                answer.EnsureSuccess();
            }

            _compacted = to;
        }
    }
}
