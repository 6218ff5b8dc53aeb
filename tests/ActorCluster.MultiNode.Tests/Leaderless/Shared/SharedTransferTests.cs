using ActorCluster.Core.Raft;
using ActorCluster.Shared;
using Akka.Actor;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Shared;

/// <summary>Shared data while members come and go. There are more names than gossip spreads in that time.</summary>
public sealed class SharedTransferTests : IAsyncLifetime
{
    private const int Names = 3000;

    private readonly List<ServedNode> _nodes = [];

    public async Task InitializeAsync()
    {
        _nodes.Add(await ServedNode.AloneAsync());
        await ForEachNameAsync(name => _nodes[0].Node.Shared.Counter(name).IncrementAsync(5, Patiently(SharedLevel.All)));
    }

    public async Task DisposeAsync() => await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task The_only_holder_is_removed_after_a_new_member_has_everything(int asked)
    {
        var (old, added) = (_nodes[0].Node, await AddAsync("n2"));
        await Eventually.HoldsAsync("the new member votes", () => Task.FromResult(added.Members is { Voters.Count: 2, IsJoint: false }));

        await Eventually.HoldsAsync("the old member is removed", async () =>
        {
            await _nodes[asked].Node.ChangeMembersAsync(new ConfigurationChange.Remove(old.Name), default);
            return added.Members.Members.Count == 1;
        });

        var counts = await ForEachNameAsync(name => added.Shared.Counter(name).GetAsync(Patiently(SharedLevel.One)));
        Assert.Equal(Names, counts.Count(count => count.Value == 5));
    }

    [Fact]
    public async Task What_a_member_confirms_for_all_while_it_is_removed_stays()
    {
        var (old, added) = (_nodes[0].Node, await AddAsync("n2"));
        await Eventually.HoldsAsync("the new member votes", () => Task.FromResult(added.Members is { Voters.Count: 2, IsJoint: false }));
        var writers = Task.WhenAll(Enumerable.Range(0, 8).Select(i => ConfirmedAsync($"w{i}")));

        await Eventually.HoldsAsync("the old member is removed", async () =>
        {
            await added.ChangeMembersAsync(new ConfigurationChange.Remove(old.Name), default);
            return added.Members.Members.Count == 1;
        });

        Assert.All(await writers, answer => Assert.Contains(added.Name, answer));

        async Task<IReadOnlyList<Core.NodeId>> ConfirmedAsync(string name)
        {
            IReadOnlyList<Core.NodeId> last = [added.Name];
            while (await Record.ExceptionAsync(WriteAsync) is null && last.Contains(added.Name))
            {
                // Until the node ends.
            }

            return last;

            async Task WriteAsync() =>
                last = await old.Shared.Counter(name).IncrementAsync(1, SharedLevel.All) is { IsReached: true } done ? done.Nodes : last;
        }
    }

    [Fact]
    public async Task New_members_answer_reads_of_others_only_once_they_have_what_was_written()
    {
        ClusterNode[] added = [await AddAsync("n2"), await AddAsync("n3")];
        await Eventually.HoldsAsync("both know each other", () => Task.FromResult(added.All(node => node.Members.Members.Count == 3)));
        Assert.True((await added[0].Shared.Flag("f").GetAsync(Patiently(SharedLevel.All))).IsReached);
        await _nodes[0].StopAsync();

        var counts = await ForEachNameAsync(name => added[0].Shared.Counter(name).GetAsync(Patiently(SharedLevel.Majority)));

        Assert.Equal(Names, counts.Count(count => count is { Value: 5, IsReached: true }));
    }

    [Fact, Long]
    public async Task New_members_that_have_heard_of_the_only_holder_do_not_only_fill_each_other()
    {
        // A holder without its pages greets, but cannot be copied.
        await (await PagesOfAsync(_nodes[0].Node)).GracefulStop(ServedNode.Patience);
        ClusterNode[] added = [await AddAsync("n2"), await AddAsync("n3")];
        foreach (var node in added)
        {
            await Eventually.HoldsAsync("it votes, and has opened its copy", async () =>
                node.Members is { Voters.Count: 3, IsJoint: false } && await Record.ExceptionAsync(() => PagesOfAsync(node)) is null);
            using var file = new SharedFile(Settings.DataDirectory.SharedFile(node.Settings));
            await Eventually.HoldsAsync("it has heard of the holder", file.WasGreeted);
        }

        await _nodes[0].StopAsync();

        await Eventually.HoldsAsync("both warn", () => added.All(Warns));
        await _nodes[1].StopAsync();
        await _nodes[1].StartAsync();
        added[0] = _nodes[1].Node;
        await Eventually.HoldsAsync("it warns again after a restart", () => Warns(added[0]));
        Assert.False((await added[0].Shared.Counter("c0").GetAsync(new(SharedLevel.Majority, TimeSpan.FromSeconds(3)))).IsReached);

        await _nodes[0].StartAsync();
        Assert.Equal(5, (await added[0].Shared.Counter("c2999").GetAsync(Patiently(SharedLevel.Majority))).Value);

        static bool Warns(ClusterNode node) => node.Replica.Status().Warnings.Any(text => text.Contains("too few members answer"));
    }

    [Fact]
    public async Task A_member_that_never_started_is_removed()
    {
        var node = _nodes[0].Node;
        var nowhere = Server.Nodes.FreePorts.Take(2).Select(port => $"127.0.0.1:{port}").ToList();
        await node.ChangeMembersAsync(new ConfigurationChange.AddLearner(new(new("n2"), 7, nowhere[0], nowhere[1])), default);

        var removal = await node.ChangeMembersAsync(new ConfigurationChange.Remove(new("n2")), default);

        Assert.Equal(ChangeOutcome.Done, removal.Outcome);
    }

    private static Task<IActorRef> PagesOfAsync(ClusterNode node) =>
        node.System.ActorSelection("/user/shared/data/pages").ResolveOne(ServedNode.Patience);

    private static SharedDemand Patiently(SharedLevel level) => new(level, ServedNode.Patience);

    private static Task<SharedAnswer<long>[]> ForEachNameAsync(Func<string, Task<SharedAnswer<long>>> ask) =>
        Task.WhenAll(Enumerable.Range(0, Names).Select(i => ask($"c{i}")));

    private async Task<ClusterNode> AddAsync(string name)
    {
        _nodes.Add(await _nodes[0].AddAsync(name));
        return _nodes[^1].Node;
    }
}
