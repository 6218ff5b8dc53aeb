using ActorCluster.Background;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Upkeep;

public sealed class StoppingTests
{
    /// <summary>Without the wait, a node ends within this time after its actors.</summary>
    private static readonly TimeSpan EarlyEnd = TimeSpan.FromMilliseconds(500);

    [Fact, Long]
    public async Task A_node_keeps_its_folder_until_the_work_on_its_files_has_ended()
    {
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var awaitedEnd = new TaskCompletionSource<Exception?>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using (var served = await ServedNode.AloneAsync())
        {
            var replica = served.Node.Replica;
            replica.Background.Add(new("the late work", TaskRole.Replica, _ => WorkAsync(replica)) { ChangesFiles = true });
            await begun.Task;
        }

        Assert.IsType<TimeoutException>(await awaitedEnd.Task);

        async Task<NextRun> WorkAsync(Replica replica)
        {
            begun.SetResult();
            await replica.Scope.WhenStopped;
            awaitedEnd.SetResult(await Record.ExceptionAsync(() => replica.WhenTerminated.WaitAsync(EarlyEnd)));
            return NextRun.WhenWoken;
        }
    }
}
