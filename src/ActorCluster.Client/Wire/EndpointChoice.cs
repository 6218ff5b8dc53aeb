using System.Diagnostics;

namespace ActorCluster.Client.Wire;

/// <summary>
/// Chooses the endpoint for a request. A frozen node still accepts connections, and a write that was sent to it cannot be repeated
/// elsewhere. So of several endpoints, one that has just shown a sign of life is chosen, and one without a leader last.
/// </summary>
/// <param name="count">How many endpoints there are.</param>
/// <param name="probe">Asks the endpoint at an index for a sign of life. Gives null, <see cref="NoLeader"/>, or why there was none.</param>
internal sealed class EndpointChoice(int count, Func<int, CancellationToken, Task<string?>> probe)
{
    /// <summary>The header in the answer of <c>/livez</c> by which a node says that it knows no leader.</summary>
    public const string NoLeader = "actorcluster-no-leader";

    /// <summary>After this time the next endpoint is asked too. A slow one can still win.</summary>
    private static readonly TimeSpan HeadStart = TimeSpan.FromSeconds(1);

    /// <summary>A slow endpoint gets so much more time before one without a leader is chosen.</summary>
    private static readonly TimeSpan LeaderlessAfter = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan TrustedFor = TimeSpan.FromSeconds(1);

    private volatile Choice _last = new(0, AnsweredAt: null);

    public void Answered(int index) => _last = new Choice(index, Stopwatch.GetTimestamp());

    public void Lost(int index) => _last = new Choice((index + 1) % count, AnsweredAt: null);

    /// <summary>Leaves the endpoint that answered last, unless it was lost since: it lives, but cannot serve.</summary>
    public void MoveOn()
    {
        if (_last is { AnsweredAt: not null } last)
        {
            Lost(last.Index);
        }
    }

    /// <returns>The index of the endpoint.</returns>
    /// <exception cref="UnreachableException">No endpoint shows a sign of life.</exception>
    public ValueTask<int> ChooseAsync(CancellationToken cancellation)
    {
        var (index, answeredAt) = _last;
        return count == 1 || (answeredAt is { } at && Stopwatch.GetElapsedTime(at) < TrustedFor)
            ? new ValueTask<int>(index)
            : new ValueTask<int>(FindAsync(index, cancellation));
    }

    private async Task<int> FindAsync(int first, CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var living = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        var leaderless = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        List<Task<string?>> probes = [];
        while (probes.Count < count && !living.Task.IsCompleted)
        {
            probes.Add(ProbeAsync((first + probes.Count) % count));
            await Task.WhenAny(living.Task, probes[^1], Task.Delay(HeadStart, ended.Token));
        }

        var problems = Task.WhenAll(probes);
        await Task.WhenAny(living.Task, leaderless.Task, problems);
        await Task.WhenAny(living.Task, problems, Task.Delay(LeaderlessAfter, ended.Token));
        await ended.CancelAsync();
        var chosen = living.Task.IsCompleted ? await living.Task
            : leaderless.Task.IsCompleted ? await leaderless.Task
            : throw new UnreachableException(string.Join("; ", await problems));
        Answered(chosen);
        return chosen;

        async Task<string?> ProbeAsync(int index)
        {
            var problem = await probe(index, ended.Token);
            (problem is null ? living : problem == NoLeader ? leaderless : null)?.TrySetResult(index);
            return problem;
        }
    }

    private sealed record Choice(int Index, long? AnsweredAt);
}
