using ActorCluster.Client;
using ActorCluster.Client.Aggregates;
using Xunit;

namespace ActorCluster.Tests.Client.Streams;

public sealed class StreamRequestsTests(StreamsHost fixture) : StreamsSuite(fixture)
{
    [Fact]
    public async Task An_update_takes_two_requests_and_the_next_one_only_one()
    {
        var requests = new RecordedRequests(Fixture.Host);
        using var client = requests.NewClient();
        await client.Streams.Of<Shelf>(Topic).UpdateAsync("k", _ => [new Stocked(2)]);
        var shelf = await client.Streams.Of<Shelf>(Topic).UpdateAsync("k", _ => [new Stocked(3)]);

        Assert.Equal(5, shelf.State!.Count);
        Assert.Equal(["ReadStreams", "Publish", "Commit"], requests.Names);
    }

    [Theory]
    [InlineData(100, 1, 0, "ReadStreams")]
    [InlineData(3, 1, 600_000, "ReadStreams ReadStreams")]
    [InlineData(2, 501, 0, "ReadStreams stream stream")]
    public async Task A_table_loads_as_many_streams_at_once_as_fit_a_response(int streams, int events, int bytes, string expected)
    {
        var keys = Enumerable.Range(0, streams).Select(number => $"{number}").ToList();
        await Task.WhenAll(keys.Select((key, number) =>
            Cluster.AppendUncheckedAsync(Topic, key, 0, Enumerable.Repeat(new Stocked(number, new('x', bytes)), events))));
        var requests = new RecordedRequests(Fixture.Host);
        using var client = requests.NewClient();

        var (loaded, offset) = await new TableLoads<Shelf>(client.Calls, Topic).LoadAsync(keys, isCached: true, CancellationToken.None);

        Assert.Equal(keys.Select((key, number) => (key, number * events)), loaded.Select(each => (each.Key, each.State!.Count)));
        Assert.Equal(streams * events, offset);
        Assert.Equal(expected, string.Join(' ', requests.Names));
    }

    private sealed record Stocked(int Count, string Note = "");

    private sealed class Shelf
    {
        public int Count { get; set; }

        public void Apply(Stocked stocked)
        {
            Count += stocked.Count;
            ArgumentOutOfRangeException.ThrowIfNegative(Count);
        }
    }
}
