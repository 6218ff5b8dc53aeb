using ActorCluster.Client;
using ActorCluster.Tests.Client;
using Xunit;

namespace ActorCluster.Tests.Events;

/// <summary>A refusal arrives again after its member has received the event again. If it counted, it would use the last attempt.</summary>
public sealed class RepeatedRefusalsSpec(EventNode node) : IClassFixture<EventNode>
{
    [Fact]
    public async Task An_embedded_member_keeps_the_next_delivery()
    {
        await PrepareAsync("embedded");
        await using var events = node.Node.Api.Topics.ReceiveAsync("embedded", "g").GetAsyncEnumerator();
        await events.MoveNextAsync();
        var first = events.Current;
        await first.RefuseAsync("no");
        await events.MoveNextAsync();

        await first.RefuseAsync("no");

        Assert.Equal((0, 2), await StateAsync("embedded"));
    }

    [Fact]
    public async Task A_client_keeps_the_next_delivery()
    {
        await PrepareAsync("client");
        await using var events = node.Client.Topics.ReceiveAsync("client", "g").GetAsyncEnumerator();
        await events.MoveNextAsync();
        var first = events.Current;
        await first.RefuseAsync("no");
        await events.MoveNextAsync();

        await first.RefuseAsync("no");

        Assert.Equal((0, 2), await StateAsync("client"));
    }

    [Fact]
    public async Task A_repeated_request_also_spares_the_later_event_of_the_key_whose_delivery_was_not_counted()
    {
        await PrepareAsync("http");
        await node.CallAsync(200, "POST http/groups/g/receive", """{"member": "m"}""");
        Assert.Equal("""{"position":0,"count":2,"notHeld":[]}""", await RefuseAsync(200, 1, "1, 1"));
        await node.CallAsync(200, "POST http/groups/g/receive", """{"member": "m"}""");

        Assert.Equal("""{"position":0,"count":0,"notHeld":[1]}""", await RefuseAsync(200, 1, "1, 1"));

        Assert.Equal((0, 2), await StateAsync("http"));
        Assert.Contains("fenced", await RefuseAsync(409, 7, "2, 1"));
        await RefuseAsync(200, 1, "2, 1");
        Assert.Equal((1, 0), await StateAsync("http"));

        async Task<string> RefuseAsync(int status, int generation, string deliveries)
        {
            var body = $$"""{"member": "m", "generation": {{generation}}, "offsets": [1, 2], "deliveries": [{{deliveries}}]}""";
            return $"{await node.CallAsync(status, "POST http/groups/g/refuse", body)}";
        }
    }

    [Theory]
    [InlineData("refuse", """ "offsets": [1, 2], "deliveries": [1] """, "for each offset")]
    [InlineData("refuse", """ "offsets": [1], "deliveries": [0] """, "from 1")]
    [InlineData("refuse", """ "upTo": 2, "deliveries": [] """, "upTo")]
    [InlineData("release", """ "offsets": [1], "deliveries": [1] """, "only refuse")]
    public async Task Deliveries_that_do_not_fit_are_told_their_cause(string verb, string fields, string cause) => Assert.Contains(
        cause, $"{await node.CallAsync(400, $"POST wrong/groups/g/{verb}", $$"""{"member": "m", "generation": 1, {{fields}}}""")}");

    private async Task PrepareAsync(string topic)
    {
        await node.Node.Topics.ConfigureGroupAsync(topic, "g", new() { MaxAttempts = 2, BackoffMs = 0, SessionTimeoutMs = 600_000 });
        await node.Client.Topics.PublishAsync(topic, [new("", "k", "1"), new("", "k", "2")]);
    }

    private async Task<(int DeadLetters, int Held)> StateAsync(string topic)
    {
        var group = Assert.Single(await node.Node.Topics.ListGroupsAsync(topic));
        return (group.DeadLetters, group.Members.Sum(member => member.Held));
    }
}
