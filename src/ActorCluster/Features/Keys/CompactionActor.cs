using ActorCluster.Core.Kv;
using ActorCluster.Machine;
using Akka.Actor;
using Akka.Event;
using Failure = ActorCluster.Machine.Wire.Failure;

namespace ActorCluster.Kv;

/// <summary>
/// /user/compaction: while this node leads, has old versions of keys forgotten, so that they do not fill the memory. Each time copies
/// the list of kept changes, so it waits until a quarter more is there than is to be kept.
/// </summary>
internal sealed class CompactionActor : ReceiveActor, IWithTimers
{
    public const string Name = "compaction";

    private const string Timer = "look";
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(10);

    private readonly IReplica _replica;
    private readonly long _keep;
    private readonly ILoggingAdapter _log = LogScope.LoggerOf(Context);
    private long _compacted;
    private bool _isLeader;

    /// <param name="replica">The replicated state.</param>
    /// <param name="keep">How many revisions can be read.</param>
    /// <param name="interval">How often it looks; null: every 10 s.</param>
    public CompactionActor(IReplica replica, long keep, TimeSpan? interval = null)
    {
        (_replica, _keep) = (replica, keep);
        var pause = interval ?? s_interval;
        Receive<LeadershipChanged>(changed =>
        {
            if (changed.IsSelf && !_isLeader)
            {
                Timers.StartSingleTimer(Timer, Look.Instance, pause);
            }

            _isLeader = changed.IsSelf;
        });
        Receive<Look>(
            _ => CompactAsync().PipeTo(Self, useConfigureAwait: true, success: to => new Looked(to), failure: cause => new NotLooked(cause)),
            _ => _isLeader);
        Receive<Look>(_ => { });
        Receive<Looked>(looked =>
        {
            _compacted = looked.Compacted;
            Timers.StartSingleTimer(Timer, Look.Instance, pause);
        });
        Receive<NotLooked>(not =>
        {
            _log.Info("Old versions of keys are kept for now: {0}", not.Cause.Message);
            Timers.StartSingleTimer(Timer, Look.Instance, pause);
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <returns>Up to where versions are forgotten, as far as this actor knows.</returns>
    private async Task<long> CompactAsync()
    {
        var one = new RangeQuery(new ReadRange(new KeyRange("a"u8.ToArray(), default)) { CountOnly = true });
        var newest = (await _replica.ReadAsync(one, Consistency.Local, CancellationToken.None)).Revision;
        var to = newest - _keep;
        if (to <= _compacted + (_keep / 4))
        {
            return _compacted;
        }

        var answer = await _replica.ExecuteAsync(CommandBytes.Compact(to), CancellationToken.None);
        return answer.Failure?.Code is null or Failure.Types.Code.Compacted ? to : _compacted;
    }

    private sealed record Look
    {
        public static readonly Look Instance = new();
    }

    private sealed record Looked(long Compacted);

    private sealed record NotLooked(Exception Cause);
}
