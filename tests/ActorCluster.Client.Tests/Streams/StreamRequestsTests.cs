using ActorCluster.Client;
using ActorCluster.Client.Topics.Streams;
using Xunit;

namespace ActorCluster.Tests.Client.Streams;

public sealed class StreamRequestsTests(StreamsHost fixture) : StreamsSuite(fixture)
{
    [Fact]
    public async Task An_update_takes_two_requests()
    {
        var requests = new RecordedRequests(Fixture.Host);
        using var client = requests.NewClient();
        await client.Streams.UpdateAsync<Shelf>(Topic, "k", _ => [new Stocked(2)]);
        var shelf = await client.Streams.UpdateAsync<Shelf>(Topic, "k", _ => [new Stocked(3)]);

        Assert.Equal(5, shelf.State.Count);
        Assert.Equal(["ReadStreams", "Publish", "ReadStreams", "Publish"], requests.Names);
    }

    [Fact]
    public async Task A_commit_tries_its_events_without_loading_the_stream_again()
    {
        await AppendAsync(new Stocked(2));
        var requests = new RecordedRequests(Fixture.Host);
        using var client = requests.NewClient();
        var shelf = await client.Streams.LoadAsync<Shelf>(Topic, "k");
        shelf.State.Count = 100;

        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => client.CommitAsync(new AtomicCommit().Append(shelf, new Stocked(-3))));
        await client.CommitAsync(new AtomicCommit().Append(shelf, new Stocked(-2)));

        Assert.Equal(["ReadStreams", "Commit"], requests.Names);
    }

    [Fact]
    public async Task A_copy_with_another_key_or_version_is_tried_on_the_stream_that_it_names()
    {
        await AppendAsync(new Stocked(5));
        var shelf = await LoadAsync<Shelf>();
        await AppendAsync(new Stocked(-4));
        await Cluster.Streams.AppendAsync(Topic, "other", 0, [new Stocked(1)]);

        foreach (var copy in new[] { shelf with { Key = "other" }, shelf with { Version = 2 } })
        {
            var commit = new AtomicCommit().Append(copy, new Stocked(-2));
            await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => Cluster.CommitAsync(commit));
        }
    }

    [Theory]
    [InlineData(100, 1, 0, "ReadStreams")]
    [InlineData(3, 1, 600_000, "ReadStreams ReadStreams")]
    [InlineData(2, 501, 0, "ReadStreams stream stream")]
    public async Task A_table_loads_as_many_streams_at_once_as_fit_a_response(int streams, int events, int bytes, string expected)
    {
        var keys = Enumerable.Range(0, streams).Select(number => $"{number}").ToList();
        await Task.WhenAll(keys.Select((key, number) =>
            Cluster.Streams.AppendAsync(Topic, key, 0, Enumerable.Repeat(new Stocked(number, new('x', bytes)), events))));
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
