using System.Diagnostics;

namespace ActorCluster.Client.Wire.Routing;

/// <summary>
/// Chooses the endpoint for a request. A frozen node still accepts connections, and a write that was sent to it cannot be repeated
/// elsewhere. So of several endpoints, one that has just shown a sign of life is chosen, and one without a leader last.
/// </summary>
/// <param name="probed">The endpoints to ask for a sign of life; none if calls just go to the endpoint at the cursor.</param>
internal sealed class EndpointChoice(IReadOnlyList<NodeCalls> probed)
{
    /// <summary>The header in the answer of <c>/livez</c> by which a node says that it knows no leader.</summary>
    public const string NoLeader = "actorcluster-no-leader";

    /// <summary>After this time the next endpoint is asked too. A slow one can still win.</summary>
    private static readonly TimeSpan HeadStart = TimeSpan.FromSeconds(1);

    /// <summary>A slow endpoint gets so much more time before one without a leader is chosen.</summary>
    private static readonly TimeSpan LeaderlessAfter = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan TrustedFor = TimeSpan.FromSeconds(1);

    private volatile SignOfLife? _last;
    private volatile bool _hasBegun;
    private int _cursor;

    /// <summary>Counts up each time that calls move on to the next endpoint.</summary>
    public int Cursor => Volatile.Read(ref _cursor);

    public bool Probes => probed.Count > 1;

    /// <summary>Whether any attempt has ended yet.</summary>
    public bool HasBegun => _hasBegun;

    public void Answered(int cursor) => (_hasBegun, _last) = (true, Probes ? new SignOfLife(cursor, Stopwatch.GetTimestamp()) : null);

    public void Failed() => _hasBegun = true;

    /// <summary>Has calls go to the next endpoint, unless another call has seen to that.</summary>
    public void MoveOn(int from) => Interlocked.CompareExchange(ref _cursor, (from + 1) & int.MaxValue, from);

    /// <returns>The cursor of the endpoint.</returns>
    /// <exception cref="CallFailedException">No endpoint shows a sign of life.</exception>
    public ValueTask<int> ChooseAsync(CancellationToken cancellation)
    {
        var cursor = Cursor;
        return !Probes || (_last is { } last && last.Cursor == cursor && Stopwatch.GetElapsedTime(last.At) < TrustedFor)
            ? new ValueTask<int>(cursor)
            : new ValueTask<int>(FindAsync(cursor, cancellation));
    }

    /// <returns>Null, <see cref="NoLeader"/>, or why there was no sign of life.</returns>
    public static async Task<string?> ProblemOfAsync(NodeCalls node, CancellationToken cancellation)
    {
        try
        {
            using var response = await node.StreamAsync(new ApiRequest(HttpMethod.Get, "/livez"), cancellation);
            return response.Headers.Contains(NoLeader) ? NoLeader : null;
        }
        catch (CallFailedException failure)
        {
            return failure.IsResponse ? null
                : failure.IsTimedOut ? $"{node.Endpoint}: no answer within {node.Timeout?.TotalSeconds} s"
                : failure.Message;
        }
    }

    private async Task<int> FindAsync(int first, CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var living = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        var leaderless = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        List<Task<string?>> probes = [];
        while (probes.Count < probed.Count && !living.Task.IsCompleted)
        {
            probes.Add(ProbeAsync((first + probes.Count) & int.MaxValue));
            await Task.WhenAny(living.Task, probes[^1], Task.Delay(HeadStart, ended.Token));
        }

        var problems = Task.WhenAll(probes);
        await Task.WhenAny(living.Task, leaderless.Task, problems);
        await Task.WhenAny(living.Task, problems, Task.Delay(LeaderlessAfter, ended.Token));
        await ended.CancelAsync();
        var chosen = living.Task.IsCompleted ? await living.Task
            : leaderless.Task.IsCompleted ? await leaderless.Task
            : throw CallFailedException.Unreachable(string.Join("; ", await problems));
        Interlocked.CompareExchange(ref _cursor, chosen, first);
        _last = new SignOfLife(chosen, Stopwatch.GetTimestamp());
        return chosen;

        async Task<string?> ProbeAsync(int cursor)
        {
            var problem = await ProblemOfAsync(probed[cursor % probed.Count], ended.Token);
            (problem is null ? living : problem == NoLeader ? leaderless : null)?.TrySetResult(cursor);
            return problem;
        }
    }

    private sealed record SignOfLife(int Cursor, long At);
}
