using ActorCluster.Client;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Tests.Events;
using Xunit;

namespace ActorCluster.Tests.Client;

/// <summary>The JSON that the client makes from objects. A node stores it byte for byte.</summary>
public sealed class JsonTests(EventNode node) : IClassFixture<EventNode>
{
    [Theory]
    [InlineData("чай 茶", "чай 茶")]
    [InlineData("🍵𠮷", "🍵𠮷")]
    [InlineData(@"\🍵\uD83C\uDF75", @"\\🍵\\uD83C\\uDF75")]
    public void The_data_of_an_event_keep_letters_and_emoji_unescaped(string text, string written) =>
        Assert.Equal($$"""{"text":"{{written}}"}""", NewEvent.Of("type", "key", new { text }).Data.ToString());

    [Fact]
    public async Task A_saga_keeps_an_emoji_unescaped_and_takes_its_escape_for_the_same_input()
    {
        const string Waiting = """{"name": "waiting", "steps": [{"name": "wait", "signal": "go"}]}""";
        await node.Client.Sagas.StartAsync(Waiting, new { text = "🍵" }, "s");
        await node.Client.Sagas.StartAsync(Waiting, (Bytes)"""{"text":"\uD83C\uDF75"}""", "s");

        var answer = await node.Node.ReadAsync(new Core.Sagas.SagaQuery("s"), Consistency.Linearizable, default);

        Assert.Equal("""{"text":"🍵"}""", new Bytes(((Core.Sagas.SagaQueryResult)answer.Result!).Saga.Input).ToString());
    }

    [Fact]
    public void A_commit_has_only_the_fields_that_are_used_and_copies_JSON_byte_for_byte()
    {
        var commit = new AtomicCommit().IfMissing("a").Put("a", new byte[] { 0xFF }).StartSaga("d", (Bytes)"""{ "a": "\ud83d" }""", "s");

        Assert.Equal(
            """{"conditions":[{"key":"a","exists":false}],"put":[{"key":"a","valueBase64":"/w=="}],"start":"""
                + """[{"definition":"d","id":"s","input":{ "a": "\ud83d" }}]}""",
            new Bytes(CommitJson.Of(commit.Draft.ToRequest(ValueSerializer.Default))).ToString());
    }

    [Fact]
    public async Task A_string_that_would_arrive_changed_is_refused()
    {
        var shared = node.Client.Shared;
        await Assert.ThrowsAnyAsync<ArgumentException>(() => shared.Set("s").AddAsync("\ud83d"));
        await Assert.ThrowsAnyAsync<ArgumentException>(() => shared.Set("s").AddAsync(null!));
        await Assert.ThrowsAnyAsync<ArgumentException>(() => shared.Map("m").SetAsync("\ud83d", "value"));
        await Assert.ThrowsAnyAsync<ArgumentException>(() => shared.Map("m").SetAsync("key", "\ud83d"));
    }
}
