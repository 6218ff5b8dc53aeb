using System.Collections.Concurrent;
using ActorCluster.Client.Wire.Keys;
using Google.Protobuf;

namespace ActorCluster.Client.Wire;

/// <summary>
/// Limits the writes of new data that are in flight to one endpoint. The excess waits in the client, where it costs the node nothing.
/// Each space has its own slots, and small writes do not wait behind large ones. Thread-safe.
/// </summary>
internal sealed class WriteSlots(string endpoint, TimeProvider time)
{
    public const int SmallSlots = 2048;
    public const int LargeSlots = 16;
    public const int SmallBytes = 64 << 10;

    /// <summary>The limit while writes succeed. Refusing a burst and repeating it costs the client more than sending it.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(20);

    /// <summary>The limit after so long without a success. A refused write's next attempt can choose another endpoint.</summary>
    private static readonly TimeSpan MaxStall = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<(string? Space, bool IsLarge), Line> _lines = [];

    public static bool IsNewData(string method, IMessage request) => request switch
    {
        PutRequest => true,
        TxnRequest txn => txn.Success.Any(operation => operation.Put is not null),
        Commits.CommitRequest { Acknowledge: null } commit =>
            commit.Put.Count + commit.Publish.Count + commit.Start.Count + commit.StartWorkflows.Count + commit.RaiseEvents.Count > 0,
        _ => method == TopicMethods.Publish,
    };

    /// <summary>Dispose of the result when the call has ended.</summary>
    /// <exception cref="CallFailedException">No slot has become free in time.</exception>
    public async ValueTask<Slot> TakeAsync(string? space, int bytes, TimeSpan? timeout, CancellationToken cancellation)
    {
        var line = _lines.GetOrAdd(
            (space, bytes > SmallBytes), static (kind, clock) => new(kind.IsLarge ? LargeSlots : SmallSlots, clock), time);
        var began = time.GetTimestamp();

        // The writes in flight end by themselves, so the line needs no timers: each write checks its wait when its turn comes.
        if (await line.Free.WaitAsync(timeout ?? Timeout.InfiniteTimeSpan, cancellation).ConfigureAwait(false))
        {
            if (!line.IsOverdue(time.GetElapsedTime(began)))
            {
                return new(line);
            }

            line.Free.Release();
        }

        throw CallFailedException.Of(
            ErrorCodes.TooManyRequests, $"{endpoint}: this client has too many writes in flight: nothing was sent; repeat it later");
    }

    public bool HasSucceededWithin(string? space, TimeSpan period) =>
        _lines.GetValueOrDefault((space, IsLarge: false))?.SinceSuccess < period
        || _lines.GetValueOrDefault((space, IsLarge: true))?.SinceSuccess < period;

    internal readonly struct Slot(Line? line) : IDisposable
    {
        /// <summary>Notes that the endpoint has taken the write, and returns its result.</summary>
        public T Succeeded<T>(T result)
        {
            line?.NoteSuccess();
            return result;
        }

        public void Dispose() => line?.Free.Release();
    }

    internal sealed class Line(int slots, TimeProvider time)
    {
        private long _succeededAt;

        public SemaphoreSlim Free { get; } = new(slots);

        public TimeSpan SinceSuccess => time.GetElapsedTime(Volatile.Read(ref _succeededAt));

        public void NoteSuccess() => Volatile.Write(ref _succeededAt, time.GetTimestamp());

        public bool IsOverdue(TimeSpan waited) => waited >= MaxWait || (waited >= MaxStall && SinceSuccess >= MaxStall);
    }
}
