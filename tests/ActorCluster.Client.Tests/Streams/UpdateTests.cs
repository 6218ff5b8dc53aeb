using ActorCluster.Client;
using Xunit;

namespace ActorCluster.Tests.Client.Streams;

public sealed class UpdateTests(StreamsHost fixture) : StreamsSuite(fixture)
{
    [Fact]
    public async Task A_repeated_message_ID_returns_what_is_stored_and_repeats_no_part_of_the_decision()
    {
        await AppendAsync(new Moved(100));
        for (var i = 0; i < 2; i++)
        {
            var result = await UpdateAsync<Account>(_ => [new Moved(-1), Identified(-10)]);
            Assert.Equal((3, 89), (result.Version, result.State!.Balance));
        }
    }

    [Fact]
    public async Task A_message_ID_with_other_data_is_a_conflict_at_once()
    {
        await UpdateAsync<Account>(_ => [Identified(10)]);
        var decisions = 0;
        var failure = await Assert.ThrowsAsync<ActorClusterException>(() => UpdateAsync<Account>(_ => [Identified(20 + decisions++)]));
        Assert.Equal((ErrorCodes.Conflict, 1), (failure.Code, decisions));
    }

    [Theory]
    [InlineData(10)]
    [InlineData(20)]
    public async Task The_loser_of_a_race_for_a_message_ID_returns_what_the_winner_stored(int losersAmount)
    {
        var result = await UpdateAsync<Account>(_ =>
        {
            Task.Run(() => AppendAsync(Identified(10), new Moved(1))).Wait();
            return [Identified(losersAmount)];
        });
        Assert.Equal((2, 11), (result.Version, result.State!.Balance));
    }

    [Fact]
    public async Task A_repeated_request_is_not_decided_again_after_the_duplicate_window()
    {
        await Cluster.Streams.Of<Account>(Topic).UpdateAsync("k", "r1", _ => [new Moved(10), new Moved(1)]);
        await Fixture.Host.Clock.AdvanceAsync(TimeSpan.FromDays(30));
        await Cluster.Streams.Of<Account>(Topic).UpdateAsync("k", "r2", _ => [new Moved(5)]);
        var again = await Cluster.Streams.Of<Account>(Topic)
            .UpdateAsync("k", "r1", IEnumerable<object> (_) => throw new InvalidOperationException());
        Assert.Equal((3, 16), (again.Version, again.State!.Balance));
    }

    [Fact]
    public async Task A_topic_without_an_index_says_how_to_add_one()
    {
        await Cluster.Topics.PublishAsync(Topic, Identified(1));
        Assert.Contains("--index-by-key", (await Assert.ThrowsAsync<ActorClusterException>(LoadAsync<Account>)).Message);
    }

    private static NewEvent Identified(int amount) => NewEvent.Of(nameof(Moved), "k", new Moved(amount)) with { MessageId = "request-1" };

    private sealed record Moved(int Amount);

    private sealed class Account
    {
        public int Balance { get; private set; }

        public void Apply(Moved moved) => Balance = (int)checked((uint)(Balance + moved.Amount));
    }
}
