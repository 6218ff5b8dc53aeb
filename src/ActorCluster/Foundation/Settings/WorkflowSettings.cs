using ActorCluster.Core.Workflows;

namespace ActorCluster.Settings;

/// <summary><c>actorcluster.workflows</c>.</summary>
internal sealed record WorkflowSettings(
    TimeSpan KeepEnded, long MaxPayloadBytes, int WorkerConcurrency, TimeSpan WorkerTimeout, TimeSpan PingInterval, WorkLimits Limits)
{
    public const int MaxWorkerConcurrency = 10_000;

    private const string Section = "actorcluster.workflows";

    /// <summary>For programs that make their settings themselves.</summary>
    public static WorkflowSettings Default => field ??= Read(new(NodeSettingsReader.Reference().GetConfig(Section), Section, []));

    public bool ReplaysEveryTurn { get; init; }

    public long KeepEndedMs => (long)KeepEnded.TotalMilliseconds;

    public static WorkflowSettings Read(SettingsReader reader)
    {
        var (brief, day) = (TimeSpan.FromMilliseconds(100), TimeSpan.FromDays(1));
        return new(
            reader.Duration("keep-ended", TimeSpan.Zero, 36_500 * day),
            reader.Size("max-payload-bytes", 1 << 10, 1 << 30),
            reader.Integer("worker-concurrency", 1, MaxWorkerConcurrency),
            reader.Duration("worker-timeout", TimeSpan.FromSeconds(1), day),
            reader.Duration("ping-interval", brief, TimeSpan.FromMinutes(1)),
            new WorkLimits(
                reader.Integer("max-attempts", 1, 1000),
                Milliseconds("worker-grace", TimeSpan.Zero, day),
                Milliseconds("turn-timeout", brief, day),
                Milliseconds("activity-timeout", brief, 365 * day),
                reader.Size("max-history-bytes", 1 << 10, 512 << 20),
                reader.Integer("max-history-events", 10, 10_000_000)))
        {
            ReplaysEveryTurn = reader.Switch("replay-every-turn"),
        };

        long Milliseconds(string key, TimeSpan min, TimeSpan max) => (long)reader.Duration(key, min, max).TotalMilliseconds;
    }
}
