using Xunit;

namespace ActorCluster.MultiNode.Tests.Page;

/// <summary>The routes behind the buttons say when a request has had no effect.</summary>
public sealed class UnchangedTests(PageHost host) : IClassFixture<PageHost>
{
    [Theory]
    [InlineData("a", "/v1/topics/a/groups/billing/redrive", "none was left of the group's dead letters")]
    [InlineData("b", "/v1/topics/b/groups/billing/pause", "the group was paused already")]
    [InlineData("c", "/v1/schedules/c/pause", "the schedule was paused already")]
    [InlineData("d", "/v1/breakers/d/isolate", "isolated already")]
    public async Task Only_the_repeat_of_an_action_says_that_nothing_has_changed(string name, string path, string why)
    {
        await host.AddOrderAsync(name, "1");
        using var schedule = new StringContent("""{"cron": "0 3 1 1 *", "workflow": {"name": "Ship"}}""");
        (await host.Http.PutAsync($"{host.Own}/v1/schedules/{name}", schedule)).EnsureSuccessStatusCode();

        Assert.Null((await host.PostAsync(path, "{}"))["unchanged"]);
        Assert.EndsWith(why, $"{(await host.PostAsync(path, "{}"))["unchanged"]}");
    }
}
