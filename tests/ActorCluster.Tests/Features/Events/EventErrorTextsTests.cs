using Xunit;

namespace ActorCluster.Tests.Events;

public sealed class EventErrorTextsTests(EventNode node) : IClassFixture<EventNode>
{
    [Fact]
    public async Task An_unknown_field_is_named_with_its_batch()
    {
        const string Body = """{"batches": [{"topic": "a", "events": [1]}, {"topic": "b", "events": [1], "key": "k"}]}""";
        Assert.Contains("batch 2 has 'key'", $"{await node.CallAsync(400, "POST /v1/events", Body)}");
    }

    [Fact]
    public async Task A_level_in_the_query_is_told_its_header() =>
        Assert.Contains("the header actorcluster-consistency", $"{await node.CallAsync(400, "GET level?consistency=local")}");

    [Fact]
    public async Task An_acknowledgement_after_a_refusal_is_told_that_cause()
    {
        await node.Client.Topics.PublishAsync("refused", [new("", "k", "1")]);
        await using var events = node.Client.Topics.ReceiveAsync("refused", "g").GetAsyncEnumerator();
        await events.MoveNextAsync();
        await events.Current.RefuseAsync("no");

        var failure = await Assert.ThrowsAsync<ActorCluster.Client.ActorClusterException>(() => events.Current.AcknowledgeAsync());

        Assert.Contains("it or an earlier event of its key was given back", failure.Message);
    }
}
