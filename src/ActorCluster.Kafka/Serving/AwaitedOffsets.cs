using ActorCluster.Core.Kafka.Transactions;
using ActorCluster.Kafka.Protocol;
using Akka.Event;

namespace ActorCluster.Kafka.Serving;

/// <summary>
/// Wakes a producer that has added a group to its transaction, but sends no offsets. librdkafka drops all brokers after an outage, yet
/// keeps waiting for the one that was the group's coordinator, and ignores the call's timeout. It looks for another only when one of its
/// connections goes up or down, at most once a second, and only over a connection that is up at that moment.
/// </summary>
/// <remarks>
/// So only the connection to the transaction's coordinator may change, and it must stay down for more than a second:
/// <list type="number">
/// <item>The connection that added the group is closed, unless it has died with its node.</item>
/// <item>The producer asks for the transaction's coordinator over another connection. That one stays open, and names none at first.</item>
/// <item>It then names one. The producer connects, and looks for the group's coordinator too. The transaction is still open.</item>
/// </list>
/// </remarks>
internal sealed class AwaitedOffsets(KafkaLog log, ILoggingAdapter logger, Action abort, CancellationToken closed)
{
    private const long WithheldForMs = 2000;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(8);

    /// <summary>Null if no offsets are awaited.</summary>
    private volatile Transaction? _awaited;
    private Transaction? _withheld;
    private long _withheldUntilMs;

    public void Expect(Transaction transaction)
    {
        _awaited = transaction;
        WatchAsync(transaction).Observe("the wait for a transaction's offsets", logger);
    }

    /// <summary>Whether a producer that looks for its coordinator must ask again.</summary>
    public async Task<bool> WithholdsCoordinatorAsync(string id)
    {
        if (await log.ReadAsync(new SendingOffsetsQuery(id), Consistency.Local, closed) is not { } transaction)
        {
            return false;
        }

        if (transaction != _withheld)
        {
            _withheld = transaction;
            _withheldUntilMs = Environment.TickCount64 + WithheldForMs;
            return true;
        }

        return Environment.TickCount64 < _withheldUntilMs;
    }

    public void Forget() => _awaited = null;

    private async Task WatchAsync(Transaction seen)
    {
        bool? isStalled = null;
        while (isStalled is null)
        {
            await Task.Delay(Patience, closed);
            isStalled = ReferenceEquals(_awaited, seen) ? await IsStalledAsync(seen) : false;
        }

        if (isStalled.Value && ReferenceEquals(_awaited, seen))
        {
            abort();
        }
    }

    /// <returns>Null while there is no leader. The producer could not find a coordinator then.</returns>
    private async Task<bool?> IsStalledAsync(Transaction seen)
    {
        try
        {
            return await log.ReadAsync(new SendingOffsetsQuery(seen.Id), closed) is { } now
                && (now.HasTimedOut || (now.SinceUnixMs, now.OffsetsIndex) == (seen.SinceUnixMs, seen.OffsetsIndex));
        }
        catch (KafkaException refusal) when (refusal.IsTransient)
        {
            return null;
        }
    }
}
