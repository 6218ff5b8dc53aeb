using ActorCluster.Client;
using ActorCluster.Spaces.Replicas;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Spaces;

public sealed class SpaceMemoryTests
{
    private const string Patient = "actorcluster.spaces.sleep-after = 1h\nactorcluster.requests.timeout = 30s\n";

    [Fact]
    public async Task Busy_spaces_share_one_budget_for_their_logs_and_keep_their_events()
    {
        await using var node = await ServedNode.AloneAsync($"{Patient}actorcluster.memory.buffer-bytes = 4MiB");
        await using var client = new ActorClusterClient(node.Client, ServedNode.Patience);
        string[] spaces = ["a", "b", "c"];
        await Task.WhenAll(spaces.Select(space => client.Spaces.CreateAsync(space)));

        for (var i = 0; i < 30; i++)
        {
            await client.InSpace(spaces[i % 3]).Topics.PublishAsync("t", NewEvent.Of("", "", new string('x', 200_000)));
        }

        var replicas = node.Node.Replica.Node.Replicas;
        await Eventually.HoldsAsync("the logs fit the budget", () => replicas.Sum(each => each.View.Member.LogBytes) <= 2 << 20);
        Assert.All(replicas.Where(each => !each.IsDefault), each => Assert.Equal(10, each.View.Counts!.LastOffsetOf("t").Value));
    }

    [Fact, Long]
    public async Task An_idle_space_gives_way_and_a_space_without_room_waits_by_name()
    {
        await using var node = await ServedNode.AloneAsync($"{Patient}actorcluster.memory.state-bytes = 1MiB");
        await using var client = new ActorClusterClient(node.Client, ServedNode.Patience);
        await client.Spaces.CreateAsync("a");
        await client.InSpace("a").Keys.PutAsync("k", "of a");

        await client.Spaces.CreateAsync("b");
        var lease = await client.InSpace("b").Leases.GrantAsync(TimeSpan.FromHours(1), keepAlive: false);
        var read = client.InSpace("a").Keys.GetAsync("k");

        await node.ShowsAsync("no room for more awake spaces");
        await client.InSpace("b").Leases.RevokeAsync(lease.Id);
        Assert.Equal("of a", (await read)!.Value.ToString());
    }

    [Fact]
    public void Spaces_reserve_no_more_descriptors_than_their_share()
    {
        const int descriptors = 724;
        var heap = new HeapBudget(1L << 40);
        List<(ReplicaRoom Room, bool IsLoading)> awake = [];
        string? problem = null;
        while (problem is null && awake.Count < 100)
        {
            var room = ReplicaRoom.For(0, awake.Count, descriptors);
            problem = room.ProblemBeside(awake, heap, descriptors);
            awake.Add((room, false));
        }

        Assert.Contains("file descriptors", problem);
        Assert.InRange(awake.SkipLast(1).Sum(each => each.Room.StoreFiles), descriptors / 2, descriptors);
    }
}
