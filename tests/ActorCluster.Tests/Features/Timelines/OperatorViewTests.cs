using System.Text.Json;
using ActorCluster.Tests.Duties;
using Xunit;

namespace ActorCluster.Tests.Timelines;

/// <summary>The routes behind an entity's page, a workflow's steps and the lists.</summary>
public sealed class OperatorViewTests
{
    private const string Key = "a/b %2F&é+?#";
    private const string Group = "/v1/topics/{topic=open}/groups/{group=g}";

    private static readonly string OfStream = $"GET /v1/topics/{{topic=open}}/stream/timeline?key={Uri.EscapeDataString(Key)}";

    [Fact]
    public async Task A_dead_letter_of_a_long_stream_is_shown_in_its_space_until_the_stream_is_erased()
    {
        const string Space = RouteNode.Named;
        await using var node = await RouteNode.StartAsync();
        await FillAsync(node, Space);

        var items = JsonElement.Parse(await node.RequireAsync(OfStream, space: Space)).GetProperty("items").EnumerateArray();
        var group = Assert.Single(items, item => item.GetProperty("kind").GetString() == "group");
        Assert.Equal((2, "secret-reason"), (group.GetProperty("offset").GetInt32(), group.GetProperty("error").GetString()));
        Assert.Contains("secret-reason", await node.RequireAsync($"GET {Group}/dead-letters?after=1", space: Space));
        Assert.Contains("\"deadLetters\":[]", await node.RequireAsync($"GET {Group}/dead-letters?after=2", space: Space));
        Assert.Equal(403, (await AskAsync(node, OfStream, Space)).Status);
        Assert.Equal(404, (await AskAsync(node, $"GET {Group}/dead-letters", "other")).Status);

        await node.RequireAsync(OfStream.Replace("GET", "DELETE").Replace("/timeline", ""), space: Space);

        Assert.DoesNotContain("secret", await node.RequireAsync(OfStream, space: Space));
        Assert.DoesNotContain("personal", await node.RequireAsync($"GET {Group}/dead-letters", space: Space));
    }

    [Fact]
    public async Task A_restricted_user_sees_only_what_they_may_read()
    {
        await using var node = await RouteNode.StartAsync();
        await FillAsync(node, space: null);
        foreach (var name in new[] { "open", "secret" })
        {
            await node.RequireAsync($"PUT /v1/schedules/{{name={name}}}", "{cron:'0 6 29 2 *',publish:{topic:'open'}}");
            await node.RequireAsync("/etcdserverpb.KV/Put", $"{{key:<{name}>}}");
        }

        foreach (var name in new[] { "+topics/open", "+schedules/open", "open" })
        {
            await node.RequireAsync("/etcdserverpb.Auth/RoleGrantPermission", $"{{name:'eve',perm:{{permType:'READ',key:<{name}>}}}}");
        }

        string[] lists = ["GET /v1/topics", "GET /ui/api/topics", "GET /v1/schedules", "GET /ui/api/keys"];
        foreach (var way in lists.Concat([OfStream, $"GET {Group}/dead-letters"]))
        {
            var seen = await AskAsync(node, way);
            Assert.Contains("secret", await node.RequireAsync(way));
            Assert.True(seen.Status == 0 && !seen.Text.Contains("secret"), $"{way}: {seen}");
            Assert.Matches("open|personal", seen.Text);
        }

        Assert.Equal(403, (await AskAsync(node, "GET /v1/workflows/{id=secret-id}/steps")).Status);
    }

    private static Task<Reply> AskAsync(RouteNode node, string way, string? space = null) =>
        node.Calls.SendAsync(new(Effect.Given, "", way, "", "{}"), "eve", space);

    /// <summary>The second of 30 events is a dead letter.</summary>
    private static async Task FillAsync(RouteNode node, string? space)
    {
        var events = string.Join(',', Enumerable.Repeat($"{{key:'{Key}',data:'personal'}}", 30));
        await node.RequireAsync("POST /v1/commit", $$$"""
            {startWorkflows:[{name:'secret-flow',id:'secret-id'}],
            publish:[{topic:'open',events:[{{{events}}}],expectedVersions:{'{{{Key}}}':0}},{topic:'secret',events:[{data:1}]}]}
            """.ReplaceLineEndings(""), space);
        await node.RequireAsync($"PUT {Group}?from=first", space: space);
        await node.RequireAsync($"POST {Group}/receive", "{member:'m'}", space);
        await node.RequireAsync($"POST {Group}/complete", "{member:'m',generation:$generation,offsets:[1]}", space);
        await node.RequireAsync($"POST {Group}/receive", "{member:'m'}", space);
        await node.RequireAsync(
            $"POST {Group}/dead-letter", "{member:'m',generation:$generation,offsets:[2],reason:'secret-reason'}", space);
    }
}
