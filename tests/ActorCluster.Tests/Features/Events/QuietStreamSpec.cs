using Xunit;

namespace ActorCluster.Tests.Events;

/// <summary>In a class of its own, because it waits a quarter of a minute for the node.</summary>
public sealed class QuietStreamSpec(EventNode node) : IClassFixture<EventNode>
{
    [Fact, Long]
    public async Task A_stream_without_events_gets_a_comment_and_then_the_next_event()
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        await node.CallAsync(201, "POST quiet/events", "1");
        using var request = new HttpRequestMessage(HttpMethod.Get, "quiet/events?from=now");
        request.Headers.Accept.ParseAdd("text/event-stream");
        using var response = await node.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, patience.Token);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(patience.Token));

        Assert.Equal(("id: 1", ": still here"), (await NextAsync(), await NextAsync()));
        await node.CallAsync(201, "POST quiet/events", "2");
        Assert.Equal("id: 2", await NextAsync());

        async Task<string?> NextAsync() => await lines.ReadLineAsync(patience.Token) is var line and not "" ? line : await NextAsync();
    }
}
