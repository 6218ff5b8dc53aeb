using System.Text.Json;
using ActorCluster.Tests.Events;
using Xunit;

namespace ActorCluster.Tests.Http;

public sealed class EtcdHealthTests(EventNode node) : IClassFixture<EventNode>
{
    [Theory]
    [InlineData("CORRUPT", "NOSPACE", true, 503)]
    [InlineData("CORRUPT", "NOSPACE", false, 200)]
    [InlineData("NOSPACE", "CORRUPT", true, 200)]
    public async Task An_alarm_is_named_and_only_its_own_corruption_ends_a_members_readiness(
        string alarm, string other, bool isOwn, int ready)
    {
        var member = isOwn ? node.Node.Replica.MemberId(node.Node.Name) : 7;
        await AlarmAsync("ACTIVATE", alarm, member);
        using var health = await node.Http.GetAsync($"/health?exclude={other}");
        int[] codes = [await CodeAsync("/readyz"), await CodeAsync($"/health?exclude={alarm}&serializable=true")];
        await AlarmAsync("DEACTIVATE", alarm, member);

        Assert.Contains($"ALARM {alarm}", await health.Content.ReadAsStringAsync());
        Assert.Equal([ready, 200], codes);

        async Task<int> CodeAsync(string path) => (int)(await node.Http.GetAsync(path)).StatusCode;
    }

    [Fact]
    public async Task The_errors_of_the_status_have_alarms_and_no_warnings()
    {
        await AlarmAsync("ACTIVATE", "NOSPACE");
        var status = await StatusAsync();
        await AlarmAsync("DEACTIVATE", "NOSPACE");

        Assert.Equal("memberID:7 alarm:NOSPACE ", Assert.Single(status.GetProperty("errors").EnumerateArray()).GetString());
        Assert.Contains("puts are refused", status.GetProperty("warnings").GetRawText());
    }

    [Fact]
    public async Task The_database_size_covers_keys_that_the_journal_no_longer_holds()
    {
        var before = node.Node.Replica.View.KeySpace;
        await Eventually.HoldsAsync("the size is that of the keys", async () =>
        {
            // Any applied entry replaces the view.
            new NodeView.KeysWriter(node.Node.Replica.View).KeySpace = before with { Bytes = 50_000_000 };
            return (await StatusAsync()).GetProperty("dbSize").GetString() == "50000000";
        });
        new NodeView.KeysWriter(node.Node.Replica.View).KeySpace = before;
    }

    private Task<JsonElement> AlarmAsync(string action, string alarm, ulong member = 7) =>
        node.CallAsync(200, "POST /v3/maintenance/alarm", $$"""{"action":"{{action}}","memberID":"{{member}}","alarm":"{{alarm}}"}""");

    private Task<JsonElement> StatusAsync() => node.CallAsync(200, "POST /v3/maintenance/status", "{}");
}
