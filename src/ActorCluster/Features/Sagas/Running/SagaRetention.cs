using ActorCluster.Background;
using ActorCluster.Core.Sagas;
using ActorCluster.Machine;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Sagas.Running;

/// <summary>Deletes the sagas that ended more than <c>actorcluster.sagas.keep-ended</c> ago.</summary>
internal sealed class SagaRetention(IReplica replica, TimeSpan keep, TimeProvider time)
{
    /// <summary>Every node reads the sagas that one entry deletes.</summary>
    private const int BatchBytes = 4 << 20;

    private int _batch = 1000;

    public NextRun Later => NextRun.After(TimeSpan.FromMilliseconds(Math.Clamp(keep.TotalMilliseconds / 10, 100, 60_000)));

    public async Task<NextRun> RunAsync(CancellationToken cancellation)
    {
        var before = time.GetUtcNow().ToUnixTimeMilliseconds() - (long)keep.TotalMilliseconds;
        var query = new SagasQuery(null, _batch) { IsNewestFirst = true, DeletableBeforeUnixMs = before, MaxBytes = BatchBytes };
        var found = (SagasQueryResult)(await replica.ReadAsync(query, Consistency.Local, cancellation)).Result!;
        if (found.Sagas.Count > 0)
        {
            var command = CommandBytes.Of(time.GetUtcNow(), [.. found.Sagas.Select(saga => SagaCommands.Delete(saga.Id, before))]);
            var answer = await replica.ExecuteAsync(command, cancellation);
            if (answer.Failure?.Code == Code.TooLarge && _batch > 1)
            {
                _batch /= 2;
                return NextRun.Now;
            }

            answer.EnsureSuccess();
        }

        return found.Next is null ? Later : NextRun.Now with { DueUnixMs = before };
    }
}
