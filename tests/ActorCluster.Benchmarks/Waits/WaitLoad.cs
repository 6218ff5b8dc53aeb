using System.Collections.Concurrent;
using ActorCluster.Client;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Benchmarks.Waits;

/// <summary>
/// Starts workflows that wait for a tally, and raises each tally to four at random moments. No wake-up may be lost, and no wait may time
/// out although its event was stored before the deadline.
/// </summary>
internal sealed class WaitLoad
{
    private const int Events = 4;
    private const int LongestDelayMs = 150;

    private static readonly TimeSpan EndTimeout = TimeSpan.FromMinutes(3);

    private readonly IServiceProvider _services;
    private readonly ConcurrentQueue<string> _ids = [];
    private readonly Task _calling;
    private volatile bool _isStopping;
    private int _timeouts;

    public WaitLoad(IServiceProvider services, int seed)
    {
        _services = services;
        _calling = Task.Run(() => CallAsync(seed));
    }

    public int Count => _ids.Count;

    private IActorCluster Cluster => _services.GetRequiredService<IActorCluster>();

    /// <returns>The first broken promise; null for none.</returns>
    public async Task<string?> StopAndJudgeAsync()
    {
        _isStopping = true;
        await _calling;
        foreach (var id in _ids)
        {
            if (await JudgeAsync(id) is { } broken)
            {
                return $"workflow instance {id} {broken}";
            }
        }

        return null;
    }

    public override string ToString() => $"{Count} instances, {_timeouts} timeouts";

    private static async Task RaiseAsync(AtomicCommit commit, string id, int count)
    {
        var isFirst = await commit.LoadAsync<Tally>(id) is null;
        await commit.UpdateAsync<Tally>(id, tally => Tally.RaiseTo(tally, count));
        if (isFirst)
        {
            commit.Workflow<Watch>().Start(id, id);
        }
    }

    private async Task CallAsync(int seed)
    {
        var random = new Random(seed);
        for (var number = 0; !_isStopping; number++)
        {
            var id = $"watch-{seed}-{number}";
            _ids.Enqueue(id);
            for (var count = 1; count <= Events;)
            {
                try
                {
                    await Cluster.CommitAsync(commit => RaiseAsync(commit, id, count));
                    count++;
                }
                catch (ActorClusterException fault) when (fault is OutcomeUnknownException or { Code: ErrorCodes.NoSpace })
                {
                    // The commit is safe to repeat.
                }

                await Task.Delay(random.Next(LongestDelayMs));
            }
        }
    }

    private async Task<string?> JudgeAsync(string id)
    {
        using var timeout = new CancellationTokenSource(EndTimeout);
        var ending = _services.GetRequiredService<DurableTaskClient>().WaitForInstanceCompletionAsync(id, true, timeout.Token);
        if (await Task.WhenAny(ending) is { IsCompletedSuccessfully: false })
        {
            return $"has not ended within {EndTimeout}, although its state is there: {ending.Exception?.InnerException?.Message}";
        }

        var ended = await ending;
        if (ended.RuntimeStatus != OrchestrationRuntimeStatus.Completed || ended.ReadOutputAs<Seen>() is not { Last: Events } seen)
        {
            return $"is {ended.RuntimeStatus} with {ended.SerializedOutput}{ended.FailureDetails}";
        }

        var second = await Cluster.Streams.ReadAsync("tallies", id).ElementAtAsync(1);
        _timeouts += seen.HasTimedOut ? 1 : 0;
        return seen.HasTimedOut && second.At < seen.Deadline
            ? $"has timed out at {seen.Deadline:O}, after its event of {second.At:O}"
            : null;
    }

    internal sealed record Seen(DateTimeOffset Deadline, bool HasTimedOut, int Last);

    /// <summary>The first wait races its deadline. The others have none, so a lost wake-up keeps the instance running.</summary>
    internal sealed class Watch : TaskOrchestrator<string, Seen>
    {
        public override async Task<Seen> RunAsync(TaskOrchestrationContext context, string id)
        {
            var deadline = context.CurrentUtcDateTime.AddMilliseconds(LongestDelayMs / 2);
            var isInTime = await context.WaitUntilAsync<Tally>(id, tally => tally?.Count >= 2, deadline);
            await context.WaitUntilAsync<Tally>(id, tally => tally?.Count >= 3);
            var last = await context.WaitUntilAsync<Tally, int>(id, tally => tally?.Count >= Events, tally => tally!.Count);
            return new(new(deadline, TimeSpan.Zero), !isInTime, last);
        }
    }
}
