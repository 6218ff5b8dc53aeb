using System.Text;
using System.Text.Json;
using ActorCluster.Client;
using Xunit;
using static ActorCluster.Auth.Wire.ChangeAuth.Types;

namespace ActorCluster.MultiNode.Tests.Access;

public sealed class DenialTextTests(GuardedNode guarded) : IClassFixture<GuardedNode>
{
    [Theory]
    [InlineData("a", "", "'a'")]
    [InlineData("shop/", "shop0", "the prefix 'shop/'")]
    [InlineData("\0", "\0", "all keys")]
    [InlineData("a", "\0", "the keys from 'a' on")]
    [InlineData("a", "c", "the keys from 'a' up to 'c'")]
    public async Task A_refusal_names_a_range_as_it_is_granted(string key, string end, string named)
    {
        var user = await guarded.Node.AddUserAsync(null);
        var range = JsonSerializer.Serialize(new { key = Encoding.UTF8.GetBytes(key), range_end = Encoding.UTF8.GetBytes(end) });
        using var answer = await guarded.SendAsync("POST", $"{guarded.Http}/v3/kv/range", range, ("token", guarded.Node.TokenOf(user)));
        Assert.EndsWith($"{user} needs read permission for {named}", answer.Headers.GetValues("actorcluster-detail").Single());
    }

    [Fact]
    public async Task A_watch_names_the_prefix_that_its_user_loses_or_lacks()
    {
        var user = await guarded.Node.AddUserAsync(null, TestUsers.Permission("readwrite w/*"));
        using var client = new ActorClusterClient(
            new ActorClusterClientOptions { Endpoints = guarded.Client, User = user, Password = TestUsers.Password });
        using var patience = new CancellationTokenSource(ServedNode.Patience);
        await client.Keys.PutAsync("w/a", "1");
        var watch = client.Keys.WatchAsync("w/", new WatchOptions { IsPrefix = true, From = 1 }, patience.Token);
        await using var running = watch.GetAsyncEnumerator();
        Assert.True(await running.MoveNextAsync());

        await guarded.Node.ChangeAsync(new() { Kind = Kind.DeleteRole, Role = user });

        await using var later = watch.GetAsyncEnumerator();
        foreach (var changes in new[] { running, later })
        {
            var refusal = await Assert.ThrowsAsync<ActorClusterException>(async () => await changes.MoveNextAsync());
            Assert.Equal(ErrorCodes.PermissionDenied, refusal.Code);
            Assert.EndsWith("needs read permission for the prefix 'w/'", refusal.Message);
        }
    }
}
