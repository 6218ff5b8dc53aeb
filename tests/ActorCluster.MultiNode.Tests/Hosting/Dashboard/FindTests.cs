using System.Text.Json.Nodes;
using ActorCluster.Auth.Wire;
using ActorCluster.Core.Workflows;
using ActorCluster.MultiNode.Tests.Access;
using ActorCluster.Workflows;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Page;

/// <summary>The route behind the search box.</summary>
public sealed class FindTests(PageHost host) : IClassFixture<PageHost>
{
    private static readonly string[] Kinds = ["keys", "streams", "events", "dead-letters", "workflows", "entities", "sagas"];

    [Fact]
    public async Task A_restricted_user_neither_finds_nor_counts_what_they_may_not_read()
    {
        await host.AddOrderAsync("open", "1050");
        await host.AddOrderAsync("secret", "1050");
        await host.Node.Replica.WorkflowService.ExecuteAsync(new SignalEntity("@cart@1050", "add", null), default);
        await host.Node.Replica.WorkflowService.ExecuteAsync(new SignalEntity("@vault@1050", "add", null), default);
        string[] permissions =
            ["read open*", "read +topics/open", "read +workflows/open", "read +workflows/@cart", "read +sagas/open", "write +topics/*"];
        await host.Node.AddUserAsync("ann", permissions.Select(TestUsers.Permission));
        await host.Node.EnableAuthAsync();
        try
        {
            Assert.Equal("2 2 2 2 2 2 2", await CountAsync("root", "1050", HitsOf));
            Assert.Equal("1 1 1 0 0 0 0", await CountAsync("ann", "1050", HitsOf));
            Assert.Equal("1 1 1 0 0 0 0", await CountAsync("ann", "1050", step => (int)step["scanned"]!));
            Assert.Equal("1 1 1 0 1 0 1", await CountAsync("ann", "open-1050", HitsOf));
            Assert.Equal("1 1 1 1 1 0 1", await CountAsync("root", "secret-1050", HitsOf));
            Assert.Equal("0 0 0 0 0 1 0", await CountAsync("root", "@vault@1050", HitsOf));
            Assert.Equal("0 0 0 0 0 1 0", await CountAsync("ann", "@cart@1050", HitsOf));
            Assert.Equal("0 0 0 0 0 0 0", await CountAsync("ann", "@vault@1050", HitsOf));
            foreach (var kind in Kinds)
            {
                Assert.Equal($"{await StepAsync("ann", kind, "absent")}", $"{await StepAsync("ann", kind, "secret-1050")}");
            }
        }
        finally
        {
            await host.Node.ChangeAsync(new() { Kind = ChangeAuth.Types.Kind.Disable });
        }
    }

    [Theory]
    [InlineData("4242", 0)]
    [InlineData("4242-9f3c", 1)]
    [InlineData("7d1e-4242-9f3c", 1)]
    public async Task A_short_text_does_not_match_a_part_of_a_message_id(string text, int hits)
    {
        await host.PostAsync("/v1/topics/ids/events?envelope=true", """{"messageId": "7d1e-4242-9f3c", "data": 1}""");

        Assert.Equal($"{hits}", (await CountAsync(user: null, text, HitsOf)).Split(' ')[Array.IndexOf(Kinds, "events")]);
    }

    [Theory]
    [InlineData("keys")]
    [InlineData("streams")]
    [InlineData("events")]
    public async Task The_steps_find_each_match_once(string kind)
    {
        await Task.WhenAll(Enumerable.Range(0, 120).Select(async n =>
        {
            var key = n == 0 ? kind : $"{n}/{kind}";
            await host.Node.Keys.PutAsync(key, "");
            await host.AppendAsync($"many{n % 12}", key);
        }));

        List<JsonNode> steps = [await StepAsync(user: null, kind, kind)];
        while (steps[^1]["cursor"] is { } cursor)
        {
            steps.Add(await StepAsync(user: null, kind, $"{kind}&cursor={cursor}"));
        }

        Assert.True(steps.Count > 1);
        Assert.Equal(120, steps.Sum(HitsOf));
        Assert.Distinct(steps.SelectMany(step => step["hits"]!.AsArray()).Select(hit => $"{hit!["key"]}"));
    }

    [Fact]
    public async Task A_text_that_cannot_be_an_id_is_no_error()
    {
        foreach (var text in new[] { new string('x', 3000), "a\0b", "@@", "%\\u", "😀" })
        {
            Assert.Equal("0 0 0 0 0 0 0", await CountAsync(user: null, Uri.EscapeDataString(text), HitsOf));
        }
    }

    private static int HitsOf(JsonNode step) => step["hits"]!.AsArray().Count;

    private async Task<string> CountAsync(string? user, string id, Func<JsonNode, int> count) =>
        string.Join(' ', (await Task.WhenAll(Kinds.Select(kind => StepAsync(user, kind, id)))).Select(count));

    private async Task<JsonNode> StepAsync(string? user, string kind, string id)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{host.Own}/ui/api/find?among={kind}&q={id}");
        if (user is not null)
        {
            request.Headers.Add("token", host.Node.TokenOf(user));
        }

        using var response = await host.Http.SendAsync(request);
        var body = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, body);
        return JsonNode.Parse(body)!;
    }
}
