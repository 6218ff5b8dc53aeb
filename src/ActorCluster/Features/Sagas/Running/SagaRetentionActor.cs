using ActorCluster.Core.Sagas;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Sagas;

/// <summary>On the leader: deletes the sagas that ended more than <c>actorcluster.sagas.keep-ended</c> ago.</summary>
internal sealed class SagaRetentionActor : ReceiveActor, IWithTimers
{
    /// <summary>Every node reads the sagas that one entry deletes.</summary>
    private const int BatchBytes = 4 << 20;

    private readonly IReplica _replica;
    private readonly SagaLeader _leader;
    private readonly ILoggingAdapter _log = LogScope.LoggerOf(Context);
    private int _batch = 1000;

    public SagaRetentionActor(IReplica replica, SagaLeader leader)
    {
        (_replica, _leader) = (replica, leader);
        Receive<Sweep>(_ => SweepAsync(_batch).PipeTo(Self, useConfigureAwait: true));
        Receive<Answer>(answer =>
        {
            _batch = answer.Failure?.Code == Machine.Wire.Failure.Types.Code.TooLarge ? (_batch + 1) / 2 : _batch;
            SweepLater(answer.Failure?.Message);
        });
        Receive<Status.Failure>(failure => SweepLater(failure.Cause.Message));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private long KeepMs => (long)_leader.Settings.KeepEnded.TotalMilliseconds;

    protected override void PreStart() => SweepLater(null);

    private void SweepLater(string? problem)
    {
        if (problem is not null)
        {
            _log.Info("Ended sagas are deleted later: {0}", problem);
        }

        Timers.StartSingleTimer(nameof(Sweep), new Sweep(), TimeSpan.FromMilliseconds(Math.Clamp(KeepMs / 10, 100, 60_000)));
    }

    /// <returns>The next sweep if it is due at once; otherwise the answer.</returns>
    private async Task<object> SweepAsync(int batch)
    {
        var before = _leader.NowUnixMs - KeepMs;
        var query = new SagasQuery(null, batch) { IsNewestFirst = true, DeletableBeforeUnixMs = before, MaxBytes = BatchBytes };
        var found = (SagasQueryResult)(await _replica.ReadAsync(query, Consistency.Local, default)).Result!;
        Operation[] deletions = [.. found.Sagas.Select(saga => SagaCommands.Delete(saga.Id, before))];
        var answer = deletions.Length == 0
            ? new Answer()
            : await _replica.ExecuteAsync(CommandBytes.Of(_leader.Time.GetUtcNow(), deletions), default);
        return answer.Failure is null && found.Next is not null ? new Sweep() : answer;
    }

    private sealed record Sweep;
}
