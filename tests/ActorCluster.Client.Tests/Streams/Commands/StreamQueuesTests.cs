using ActorCluster.Client.Commits.Batching;
using Xunit;

namespace ActorCluster.Tests.Client.Streams.Commands;

public sealed class StreamQueuesTests
{
    private static readonly List<StreamName> s_cup = [new(null, "products", "cup")];

    private readonly StreamQueues _queues = new();

    [Fact]
    public async Task A_turn_that_hangs_ends_by_itself()
    {
        using var end = new CancellationTokenSource();
        await _queues.EnterAsync(s_cup, TimeProvider.System, default);

        await _queues.EnterAsync(s_cup, TimeProvider.System, end.Token);
        await end.CancelAsync();

        Assert.False(_queues.IsBusy(s_cup));
    }

    [Fact]
    public async Task A_caller_that_gives_up_leaves_all_its_queues()
    {
        List<StreamName> bowl = [new(null, "products", "bowl")];
        await _queues.EnterAsync(s_cup, TimeProvider.System, default);
        using var givingUp = new CancellationTokenSource();
        var second = _queues.EnterAsync([.. s_cup, .. bowl], TimeProvider.System, givingUp.Token);
        Assert.True(_queues.IsBusy(bowl));

        await givingUp.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => second);
        Assert.False(_queues.IsBusy(bowl));
    }
}
