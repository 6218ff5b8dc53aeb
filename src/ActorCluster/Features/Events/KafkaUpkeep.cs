using System.Diagnostics;
using ActorCluster.Background;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kafka.Offsets;
using ActorCluster.Core.Kafka.Transactions;
using ActorCluster.Machine;
using ActorCluster.Settings;

namespace ActorCluster.Events;

/// <summary>The background tasks for Kafka's state. They sleep while there is none, and run also on nodes without a listener.</summary>
internal sealed class KafkaUpkeep(IReplica replica, GroupCalls calls, NodeView view, KafkaSettings settings, TimeProvider time)
{
    /// <summary>Measuring reads every offset, so the pause after it is this many times as long as it took.</summary>
    private const int PauseFactor = 100;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private TimeSpan _measuringPause = Second;

    /// <summary>The last measurement. Metrics cannot wait for the store.</summary>
    public GroupLag[] Lags { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); } = [];

    private bool HasGroups => view.Counts?.KafkaGroups.All.IsEmpty == false;

    private long NowUnixMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    private long RetentionMs => (long)settings.OffsetsRetention.TotalMilliseconds;

    private TimeSpan ExpiryPause =>
        TimeSpan.FromMilliseconds(RetentionMs > 0 ? Math.Clamp(RetentionMs / 10, 100, ExpireGroup.KeepUnusedMs) : ExpireGroup.KeepUnusedMs);

    public void Start(BackgroundRunner runner)
    {
        var expiry = runner.Add(new("the expiry of Kafka groups", TaskRole.Leader, ExpireGroupsAsync)
        {
            First = NextRun.After(ExpiryPause),
        });
        runner.On<KafkaGroupChanged>(_ => expiry.WakeAfter(ExpiryPause));

        var timeouts = runner.Add(new("the timeouts of Kafka transactions", TaskRole.LeaderEvenIfPaused, ExpireTransactionsAsync)
        {
            First = NextRun.After(Second),
        });
        runner.On<TransactionTimerSet>(_ => timeouts.Wake());

        var measuring = runner.Add(new("the measuring of Kafka groups' lag", TaskRole.ServingReplica, MeasureAsync));
        runner.On<KafkaOffsetsChanged>(MeasureSoon);
        runner.On<TopicAdvanced>(MeasureSoon);
        runner.On<StateReplaced>(MeasureSoon);

        void MeasureSoon(object notice)
        {
            if (notice is not TopicAdvanced || HasGroups)
            {
                measuring.WakeAfter(_measuringPause);
            }
        }
    }

    private async Task<NextRun> MeasureAsync(CancellationToken cancellation)
    {
        var began = Stopwatch.GetTimestamp();
        Lags = HasGroups ? await ReadAsync(new LagsQuery(), cancellation) : [];

        // A slow read of a few groups has only waited for a busy node.
        var pauseMs = Math.Min(Stopwatch.GetElapsedTime(began).TotalMilliseconds * PauseFactor, Lags.Length * PauseFactor);
        _measuringPause = Second + TimeSpan.FromMilliseconds(pauseMs);
        return NextRun.WhenWoken;
    }

    private async Task<NextRun> ExpireGroupsAsync(CancellationToken cancellation)
    {
        if (!HasGroups)
        {
            return NextRun.WhenWoken;
        }

        for (var from = ""; from is not null;)
        {
            var page = await ReadAsync(new ExpiryQuery(from, RetentionMs, NowUnixMs), cancellation);
            await ExecuteAsync(page.Due, cancellation);
            from = page.Next;
        }

        return NextRun.After(ExpiryPause);
    }

    private async Task<NextRun> ExpireTransactionsAsync(CancellationToken cancellation)
    {
        var (due, nextUnixMs) = await ReadAsync(new DueTransactionsQuery(NowUnixMs), cancellation);
        await ExecuteAsync(due, cancellation);
        return nextUnixMs is { } next ? NextRun.At(next, time, longestPause: TimeSpan.FromMinutes(1)) : NextRun.WhenWoken;
    }

    private Task ExecuteAsync(IEnumerable<KafkaOperation> operations, CancellationToken cancellation) =>
        Task.WhenAll(operations.Select(async operation =>
        {
            var command = CommandBytes.Of(time.GetUtcNow(), KafkaKinds.ToWire(operation));
            (await replica.ExecuteAsync(command, cancellation)).EnsureSuccess();
        }));

    private async Task<T> ReadAsync<T>(KafkaQuery<T> query, CancellationToken cancellation) =>
        (await calls.AskAsync<Found<T>>(query, Consistency.Local, cancellation)).Value;
}
