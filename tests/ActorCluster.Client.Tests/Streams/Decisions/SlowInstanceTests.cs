using ActorCluster.Client;
using ActorCluster.Core.Formats;
using ActorCluster.Hosting;
using ActorCluster.Tests.Harness;
using Xunit;

namespace ActorCluster.Tests.Client.Streams.Decisions;

public sealed class SlowInstanceTests
{
    /// <summary>The slow decision outlasts five appends of the other instance, unless that stands still for 200 ms.</summary>
    [Theory]
    [InlineData("update", false)]
    [InlineData("commit", false)]
    [InlineData("update", true)]
    public async Task A_slow_decision_gets_its_turn_while_an_instance_at_another_member_keeps_the_stream_busy(string way, bool skipsReads)
    {
        await using var cluster = await LocalCluster.OpenAsync(Directory.CreateTempSubdirectory().FullName, [new("n1"), new("n2")], "");
        using var fast = cluster.Nodes[0].CreateClient();
        using var slow = cluster.Nodes[1].CreateClient();
        if (skipsReads)
        {
            Assert.True(await cluster.Nodes[0].Replica.Formats.CanUseAsync(LogFormat.DeclaredOutcomes, default));
        }

        var appended = new TaskCompletionSource();
        var isOver = false;
        var busy = Task.Run(async () =>
        {
            while (!Volatile.Read(ref isOver))
            {
                await fast.Streams.Of<Product>().UpdateAsync("cup", Product.Add(1));
                Interlocked.Exchange(ref appended, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
            }
        });

        var failure = await Record.ExceptionAsync(() => way == "update"
            ? slow.Streams.Of<Product>().UpdateAsync("cup", async _ => await DecideAsync())
            : slow.CommitAsync(async commit =>
            {
                await commit.UpdateAsync("cup", Product.Add(1));
                await DecideAsync();
            }));
        Volatile.Write(ref isOver, true);
        await busy;

        Assert.Null(failure);

        async Task<IEnumerable<object>> DecideAsync()
        {
            for (var appends = 0; appends < 5; appends++)
            {
                await Volatile.Read(ref appended).Task.WaitAsync(TimeSpan.FromMilliseconds(40))
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            }

            return [new Stocked(1)];
        }
    }
}
