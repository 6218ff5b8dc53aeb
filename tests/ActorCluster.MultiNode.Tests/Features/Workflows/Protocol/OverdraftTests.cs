using Xunit;
using static ActorCluster.MultiNode.Tests.Workflows.Protocol.RawWorker;

namespace ActorCluster.MultiNode.Tests.Workflows.Protocol;

public sealed class OverdraftTests
{
    [Fact]
    public async Task A_full_disk_takes_a_small_result_and_holds_a_large_one_until_there_is_room()
    {
        var result = $"\"{new string('x', 10_000)}\"";
        await using var node = await ServedNode.AloneAsync();
        using var worker = new RawWorker(node, "held");
        await worker.ConnectAsync();
        await worker.StartAsync();
        await worker.TurnAsync(Activity(0, "held"), Activity(1, "held"));
        var large = await worker.NextAsync();
        var small = await worker.NextAsync();
        ShowDisk(freeMiB: 10);

        var held = worker.CompleteAsync(large, result);
        await worker.CompleteAsync(small, "1");
        Assert.Equal("1", (await worker.TurnAsync()).NewEvents[^1].TaskCompleted.Result);
        Assert.False(held.IsCompleted);

        ShowDisk(freeMiB: 4000);
        await held;
        Assert.Equal(result, (await worker.TurnAsync(End())).NewEvents[^1].TaskCompleted.Result);

        void ShowDisk(long freeMiB) => FillableDisk.Show(node.Node.Replica, freeMiB);
    }
}
