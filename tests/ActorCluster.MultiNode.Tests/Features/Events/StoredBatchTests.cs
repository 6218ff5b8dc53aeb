using ActorCluster.Client;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Events;

public sealed class StoredBatchTests
{
    [Fact]
    public async Task A_subscriber_gets_the_same_events_from_stored_batches_as_a_reader_of_single_ones()
    {
        await using var node = await ServedNode.AloneAsync();
        await using var client = new ActorClusterClient(node.Client, ServedNode.Patience);
        var query = new Core.Events.EventsQuery("t", default, 1, int.MaxValue) { TakesBatch = _ => true };
        await Eventually.HoldsAsync("batches are stored as they came", async () =>
        {
            var first = await client.Topics.PublishAsync("t", NewEvent.Of("single", "k", 1)) + 1;
            await client.Topics.PublishAsync("t", [.. Enumerable.Range(0, 200).Select(EventOf)]);
            var read = await node.Node.ReadAsync(query with { From = new(first) }, Consistency.Local, default);
            return read.Result is Core.Events.EventsResult { Events: [{ IsBatch: true }, { IsBatch: true }, ..] };
        });
        var expected = await client.Topics.ReadAsync("t").Select(TextOf).ToListAsync();

        foreach (var left in new[] { expected.Count, 200, 150 })
        {
            var subscription = client.Topics.SubscribeAsync("t", expected.Count - left + 1);
            Assert.Equal(expected[^left..], await subscription.Take(left).Select(TextOf).ToListAsync());
            Assert.True(await node.Node.Replica.Maintenance.SnapshotAsync());
        }
    }

    private static NewEvent EventOf(int number) => NewEvent.Of($"t{number}", $"k{number}", $"{number}{new string('x', 2000)}") with
    {
        Headers = new Dictionary<string, string> { ["h"] = $"{number}" },
    };

    private static string TextOf(Event each) =>
        $"{each.Offset} {each.At:O} {each.Type} {each.Key} {each.Data} {string.Join(',', each.Headers)}";
}
