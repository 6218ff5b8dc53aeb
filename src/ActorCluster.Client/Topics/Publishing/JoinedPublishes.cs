using System.Collections.Concurrent;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Batching;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client.Topics.Publishing;

/// <summary>Sends one request that publishes to a topic, and gives its answer.</summary>
internal delegate Task<P.PublishResponse> SendEvents(
    ClusterCalls cluster, P.PublishRequest request, Repetition repetition, CancellationToken token);

/// <summary>
/// Turns a batch of publishes to a topic into one call, so that the cluster stores their events together. Each caller gets its own offset
/// or its own failure, as if it had been sent alone.
/// </summary>
/// <param name="cluster">Tells each caller's space.</param>
/// <param name="send">Sends a request.</param>
internal sealed class JoinedPublishes(ClusterCalls cluster, SendEvents send)
{
    private const int MaxBytes = 2 * EventWire.MaxCopiedBytes;

    private readonly ConcurrentDictionary<Lane, Batcher<Call>> _busy = new(concurrencyLevel: 1, capacity: 1);

    /// <inheritdoc cref="Batcher{T}.MaxWait"/>
    public TimeSpan MaxWait { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <returns>The last event's offset.</returns>
    public Task<long> PublishAsync(string topic, IReadOnlyCollection<NewEvent> events, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var batch = new EventBatch(topic, events);
        var lane = new Lane(cluster.Space, cluster.Required, topic, PublishBodies.RepetitionOf([batch]));
        var call = new Call(EventWire.RequestOf(batch), cancellation);
        if (call.Bytes > MaxBytes / 2)
        {
            _ = SendAsync(cluster.Pinned(), lane, [call]);
        }
        else
        {
            _busy.GetOrAdd(lane, BatcherOf).Add(call);
        }

        return call.Task.WaitAsync(cancellation);
    }

    private static IEnumerable<List<Call>> Requests(List<Call> calls)
    {
        var (request, bytes) = (new List<Call>(), 0);
        foreach (var call in calls)
        {
            if (bytes + call.Bytes > MaxBytes)
            {
                yield return request;
                (request, bytes) = ([], 0);
            }

            request.Add(call);
            bytes += call.Bytes;
        }

        yield return request;
    }

    /// <summary>Offsets follow each other, unless the answer lists them because some events were duplicates.</summary>
    private static void Answer(List<Call> calls, P.PublishResponse answer)
    {
        var last = -1;
        foreach (var call in calls)
        {
            last += call.Request.Events.Count;
            call.SetResult(answer.Offsets.Count > 0 ? answer.Offsets[last] : answer.FirstOffset + last);
        }
    }

    private Batcher<Call> BatcherOf(Lane lane)
    {
        var pinned = cluster.Pinned();
        return new(calls => Task.WhenAll(Requests(calls).Select(request => SendAsync(pinned, lane, request))))
        {
            MaxWait = MaxWait,
            OnIdle = () => _busy.TryRemove(lane, out _),
        };
    }

    /// <summary>Hands every failure to the callers. The request and its repetitions end when all callers have given up.</summary>
    private async Task SendAsync(ClusterCalls pinned, Lane lane, List<Call> calls)
    {
        calls.RemoveAll(call => call.Cancellation.IsCancellationRequested);
        if (calls.Count == 0)
        {
            return;
        }

        using var abandoned = new SharedCancellation(calls.ConvertAll(call => call.Cancellation));
        try
        {
            var request = calls is [var only]
                ? only.Request
                : new P.PublishRequest { Topic = lane.Topic, Events = { calls.SelectMany(call => call.Request.Events) } };
            Answer(calls, await send(pinned, request, lane.Repetition, abandoned.Token).ConfigureAwait(false));
        }
        catch (ActorClusterException refusal) when (calls.Count > 1 && refusal.Code is ErrorCodes.Invalid or ErrorCodes.TooLarge)
        {
            // Nothing was published, and one caller may be the cause.
            await Task.WhenAll(calls.Select(call => SendAsync(pinned, lane, [call]))).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            calls.ForEach(call => call.Fail(failure));
        }
    }

    /// <summary>Events with IDs go apart from those without, because only their requests may be repeated.</summary>
    private readonly record struct Lane(string? Space, Incarnation? Required, string Topic, Repetition Repetition);

    private sealed class Call(P.PublishRequest request, CancellationToken cancellation)
        : TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public P.PublishRequest Request { get; } = request;

        public int Bytes { get; } = request.CalculateSize();

        public CancellationToken Cancellation => cancellation;

        public void Fail(Exception failure) =>
            _ = cancellation.IsCancellationRequested ? TrySetCanceled(cancellation) : TrySetException(failure);
    }
}
