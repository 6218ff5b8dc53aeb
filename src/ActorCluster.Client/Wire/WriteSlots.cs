using System.Collections.Concurrent;
using ActorCluster.Client.Wire.Keys;
using Google.Protobuf;

namespace ActorCluster.Client.Wire;

/// <summary>
/// Limits the writes of new data that are in flight to one endpoint. The excess waits in the client, where it costs the node nothing.
/// Each space has its own slots, and small writes do not wait behind large ones. Thread-safe.
/// </summary>
internal sealed class WriteSlots(string endpoint)
{
    public const int SmallSlots = 2048;
    public const int LargeSlots = 16;
    public const int SmallBytes = 64 << 10;

    /// <summary>The write is then refused as a node would refuse it, so its next attempt can choose another endpoint.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<(string? Space, bool IsLarge), SemaphoreSlim> _free = [];

    public static bool IsNewData(string method, IMessage request) => request switch
    {
        PutRequest => true,
        TxnRequest txn => txn.Success.Any(operation => operation.Put is not null),
        _ => method == TopicMethods.Publish,
    };

    /// <summary>Dispose of the result when the call has ended.</summary>
    /// <exception cref="CallFailedException">No slot has become free in time.</exception>
    public async ValueTask<Slot> TakeAsync(string? space, int bytes, TimeSpan? timeout, CancellationToken cancellation)
    {
        var free = _free.GetOrAdd((space, bytes > SmallBytes), static kind => new(kind.IsLarge ? LargeSlots : SmallSlots));
        var wait = timeout > TimeSpan.Zero && timeout < MaxWait ? timeout.Value : MaxWait;
        if (!await free.WaitAsync(wait, cancellation).ConfigureAwait(false))
        {
            throw CallFailedException.Of(
                ErrorCodes.TooManyRequests, $"{endpoint}: this client has too many writes in flight: nothing was sent; repeat it later");
        }

        return new(free);
    }

    internal readonly struct Slot(SemaphoreSlim? free) : IDisposable
    {
        public void Dispose() => free?.Release();
    }
}
