namespace ActorCluster.Client.Topics;

/// <summary>Sends the acknowledgements of one member. Those that arrive while a request is in flight share the next one.</summary>
/// <param name="send">Acknowledges offsets of a generation, and returns those that the member does not hold.</param>
/// <param name="keepsContext">See <see cref="IGroupCalls.KeepsContext"/>.</param>
internal sealed class AcknowledgementPipeline(Func<long, IReadOnlyList<long>, Task<IReadOnlyList<long>>> send, bool keepsContext)
{
    private const int MaxOffsets = 1000;

    private readonly Lock _gate = new();
    private readonly HashSet<Request> _inFlight = [];
    private Request? _waiting;

    /// <returns>The offsets that the member does not hold, of all that were sent with this one.</returns>
    public Task<IReadOnlyList<long>> Add(long generation, long offset)
    {
        Request? full = null, alone;
        Request joined;
        lock (_gate)
        {
            if (_waiting is { } waiting && (waiting.Generation != generation || waiting.Offsets.Count == MaxOffsets))
            {
                full = TakeWaiting();
            }

            (joined = _waiting ??= new(generation)).Offsets.Add(offset);
            alone = _inFlight.Count == 0 ? TakeWaiting() : null;
        }

        Start(full);
        Start(alone);
        return joined.Task;
    }

    /// <summary>Sends the waiting acknowledgements now, so that they free their keys before the member's next request.</summary>
    /// <returns>Ends when all earlier acknowledgements have. Each one's own task reports its failure.</returns>
    public Task Flush()
    {
        Request? waiting;
        Task[] all;
        lock (_gate)
        {
            waiting = TakeWaiting();
            all = [.. _inFlight.Select(request => Task.WhenAny(request.Task))];
        }

        Start(waiting);
        return Task.WhenAll(all);
    }

    private Request? TakeWaiting()
    {
        (var taken, _waiting) = (_waiting, null);
        return taken is not null && _inFlight.Add(taken) ? taken : null;
    }

    private void Start(Request? request) => _ = request is null ? null : SendAsync(request);

    private async Task SendAsync(Request request)
    {
        try
        {
            request.SetResult(await send(request.Generation, request.Offsets).ConfigureAwait(keepsContext));
        }
        catch (Exception failure)
        {
            request.SetException(failure);
        }

        Request? next;
        lock (_gate)
        {
            _inFlight.Remove(request);
            next = TakeWaiting();
        }

        Start(next);
    }

    private sealed class Request(long generation)
        : TaskCompletionSource<IReadOnlyList<long>>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public long Generation => generation;

        public List<long> Offsets { get; } = [];
    }
}
