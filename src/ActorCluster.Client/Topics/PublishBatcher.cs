using ActorCluster.Client.Wire;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Client.Topics;

/// <summary>Sends one request that publishes to a topic, and gives its answer.</summary>
internal delegate Task<P.PublishResponse> SendEvents(P.PublishRequest request, Repetition repetition, CancellationToken token);

/// <summary>
/// Joins the publishes to a topic that arrive while a request is under way into the next request. Each caller gets its own offset or its
/// own failure, as if it had been sent alone. A publish to an idle topic leaves at once.
/// </summary>
/// <param name="send">Sends a request.</param>
/// <param name="longestWait">How long a slow request holds the next one back; null: 10 ms.</param>
internal sealed class PublishBatcher(SendEvents send, TimeSpan? longestWait = null)
{
    private const int MaxBytes = 2 * EventWire.MaxCopiedBytes;

    private readonly TimeSpan _longestWait = longestWait ?? TimeSpan.FromMilliseconds(10);
    private readonly Lock _gate = new();

    /// <summary>A lane is here while it has a sender.</summary>
    private readonly Dictionary<Lane, List<Call>> _waiting = [];

    /// <returns>The last event's offset.</returns>
    public Task<long> PublishAsync(string topic, IReadOnlyCollection<NewEvent> events, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var batch = new EventBatch(topic, events);
        var (lane, call) = (new Lane(topic, PublishBodies.RepetitionOf([batch])), new Call(EventWire.RequestOf(batch), cancellation));
        if (call.Bytes > MaxBytes / 2)
        {
            _ = SendAsync(lane, [call]);
        }
        else if (!TryQueue(lane, call))
        {
            _ = RunAsync(lane, [call]);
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

    /// <returns>False if the lane was idle: the caller is its sender now.</returns>
    private bool TryQueue(Lane lane, Call call)
    {
        lock (_gate)
        {
            if (_waiting.TryGetValue(lane, out var calls))
            {
                calls.Add(call);
                return true;
            }

            _waiting[lane] = [];
            return false;
        }
    }

    private async Task RunAsync(Lane lane, List<Call> calls)
    {
        while (calls.Count > 0)
        {
            await Task.WhenAll(Requests(calls).Select(request => SendAsync(lane, request))).WaitAsync(_longestWait)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);

            // Behind the callers that were just answered: their next events make this request too.
            await Task.Yield();
            lock (_gate)
            {
                _waiting.Remove(lane, out calls!);
                if (calls.Count > 0)
                {
                    _waiting[lane] = [];
                }
            }
        }
    }

    /// <summary>Hands every failure to the callers. The request and its repetitions end when all callers have given up.</summary>
    private async Task SendAsync(Lane lane, List<Call> calls)
    {
        calls.RemoveAll(call => call.Cancellation.IsCancellationRequested);
        if (calls.Count == 0)
        {
            return;
        }

        using var abandoned = new CancellationTokenSource();
        var callers = calls.Count;
        var registrations = calls.ConvertAll(call => call.Cancellation.Register(GiveUp));
        try
        {
            var request = calls is [var only]
                ? only.Request
                : new P.PublishRequest { Topic = lane.Topic, Events = { calls.SelectMany(call => call.Request.Events) } };
            Answer(calls, await send(request, lane.Repetition, abandoned.Token).ConfigureAwait(false));
        }
        catch (ActorClusterException refusal) when (calls.Count > 1 && refusal.Code is ErrorCodes.Invalid or ErrorCodes.TooLarge)
        {
            // Nothing was published, and one caller may be the cause.
            await Task.WhenAll(calls.Select(call => SendAsync(lane, [call]))).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            calls.ForEach(call => call.Fail(failure));
        }
        finally
        {
            registrations.ForEach(registration => registration.Dispose());
        }

        void GiveUp()
        {
            if (Interlocked.Decrement(ref callers) == 0)
            {
                abandoned.Cancel();
            }
        }
    }

    /// <summary>Events with IDs go apart from those without, because only their requests may be repeated.</summary>
    private readonly record struct Lane(string Topic, Repetition Repetition);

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
