using System.Threading.Channels;
using ActorCluster.Client.Wire.Batching;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Client.Batching;

public sealed class BatcherTests
{
    private readonly Channel<(string Items, TaskCompletionSource End)> _sent = Channel.CreateUnbounded<(string, TaskCompletionSource)>();

    [Fact]
    public async Task A_lone_item_leaves_at_once_and_later_ones_leave_together_even_after_a_failure()
    {
        var batcher = new Batcher<char>(Send);
        var first = batcher.Add('a');
        Assert.Equal(1, _sent.Reader.Count);
        var later = Task.WhenAll(batcher.Add('b'), batcher.Add('c'));

        (await NextAsync("a")).SetException(new IOException());
        (await NextAsync("bc")).SetResult();

        await Assert.ThrowsAsync<IOException>(() => first);
        await later;
    }

    [Fact]
    public async Task A_flush_sends_the_waiting_items_and_ends_after_all_batches()
    {
        var batcher = new Batcher<char>(Send);
        _ = batcher.Add('a');
        var second = batcher.Add('b');
        var slow = await NextAsync("a");

        var flush = batcher.FlushAsync();
        (await NextAsync("b")).SetResult();
        await second;

        Assert.False(flush.IsCompleted);
        slow.SetResult();
        await flush;
    }

    private Task Send(List<char> items)
    {
        var end = new TaskCompletionSource();
        _sent.Writer.TryWrite((string.Concat(items), end));
        return end.Task;
    }

    private async Task<TaskCompletionSource> NextAsync(string items)
    {
        var batch = await _sent.Reader.ReadAsync();
        Assert.Equal(items, batch.Items);
        return batch.End;
    }
}
