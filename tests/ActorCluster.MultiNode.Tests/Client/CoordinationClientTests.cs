using ActorCluster.Client;
using ActorCluster.Server.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Client;

/// <summary>Watches, leases and locks through our own client library and command line.</summary>
[Collection(nameof(SharedCluster))]
public sealed class CoordinationClientTests(SharedCluster shared) : IDisposable
{
    private readonly CancellationTokenSource _patience = new(TimeSpan.FromSeconds(60));

    private string Endpoints => string.Join(',', shared.Cluster.Nodes.Select(node => node.Client));

    [Fact]
    public async Task A_watch_a_holder_and_a_waiter_go_on_when_their_node_is_killed()
    {
        var leader = await shared.Cluster.LeaderAsync();
        await using var client = new ActorClusterClient($"{leader.Client},{Endpoints}");
        await client.Keys.PutAsync("job/a", "before");
        var options = new WatchOptions { IsPrefix = true, WithExisting = true };
        await using var watch = client.Keys.WatchAsync("job/", options, _patience.Token).GetAsyncEnumerator();
        await AssertNextAsync(watch, "job/a", "before");
        await using var first = await client.Locks.AcquireAsync("door");
        var waiting = client.Locks.AcquireAsync("door", cancellationToken: _patience.Token);
        Assert.True(await first.PutIfHeldAsync("job/a", "first"));
        await AssertNextAsync(watch, "job/a", "first");

        await LocalCluster.KillAsync(leader);
        await shared.Cluster.WhenServingAsync();
        Assert.True(await first.PutIfHeldAsync("job/a", "still first"));
        Assert.False(waiting.IsCompleted);
        await first.DisposeAsync();
        await using var second = await waiting;
        Assert.True(second.Token > first.Token);
        Assert.False(await first.PutIfHeldAsync("job/a", "too late"));
        Assert.True(await second.PutIfHeldAsync("job/a", "second"));
        await AssertNextAsync(watch, "job/a", "still first");
        await AssertNextAsync(watch, "job/a", "second");
        await client.Keys.DeleteAsync(second.Key);
        await Eventually.HoldsAsync("the holder hears that its key is gone", () => Task.FromResult(second.Lost.IsCancellationRequested));
    }

    [Fact, Long]
    public async Task A_lease_that_is_kept_alive_outlasts_a_longer_one_that_is_not()
    {
        await using var client = new ActorClusterClient(Endpoints);
        await using var kept = await client.Leases.GrantAsync(TimeSpan.FromSeconds(4));
        await using var left = await client.Leases.GrantAsync(TimeSpan.FromSeconds(5), keepAlive: false);
        await kept.PutAsync("alive/kept", "");
        var options = new WatchOptions { IsPrefix = true, From = await left.PutAsync("alive/left", "") + 1 };
        await using var watch = client.Keys.WatchAsync("alive/", options, _patience.Token).GetAsyncEnumerator();
        await AssertNextAsync(watch, "alive/left", null);
        await Eventually.HoldsAsync("its owner knows", () => Task.FromResult(left.Lost.IsCancellationRequested));
        Assert.False(kept.Lost.IsCancellationRequested);
        await kept.RevokeAsync();
        await AssertNextAsync(watch, "alive/kept", null);
    }

    [Fact]
    public async Task A_compacted_revision_has_its_own_code_in_watches_and_listings()
    {
        await using var client = new ActorClusterClient(Endpoints);
        await client.Keys.PutAsync("old", "1");
        await RunAsync(0, "kv", "compact", $"{await client.Keys.PutAsync("old", "2")}");
        foreach (var withExisting in new[] { false, true })
        {
            await using var watch = client.Keys.WatchAsync("old", new() { From = 2, WithExisting = withExisting }).GetAsyncEnumerator();
            Assert.Equal(ErrorCodes.Compacted, (await Assert.ThrowsAsync<ActorClusterException>(watch.MoveNextAsync().AsTask)).Code);
        }
    }

    [Fact]
    public async Task The_command_line_has_transactions_leases_watches_and_locks()
    {
        var lease = (await RunAsync(0, "lease", "grant", "600")).Trim();
        string[] txn = ["kv", "txn", "--if", "version(\"a b\") = 0", "--then", $"put 'a b' 1 --lease {lease}", "--else", "get \"a b\""];
        Assert.Equal("SUCCESS\n", await RunAsync(0, txn));
        Assert.Equal("FAILURE\na b\t1\n", await RunAsync(1, txn));
        Assert.Contains("a b\t1\n", await RunAsync(0, "kv", "txn", "--if", "version('a (b)') = 0", "--then", "get '' --prefix"));
        Assert.Contains("is no condition", await RunAsync(2, "kv", "txn", "--if", "value(a) >=1"));
        Assert.EndsWith("\tput\ta b\t1\n", await RunAsync(0, "kv", "watch", "a b", "--existing", "--count", "1"));
        Assert.EndsWith(" s of 600 s left\na b\n", await RunAsync(0, "lease", "show", lease));
        await RunAsync(0, "lease", "revoke", lease);
        Assert.Contains("has ended", await RunAsync(1, "lease", "keep-alive", lease));
        Assert.Contains("Microsoft.NETCore.App", await RunAsync(0, "lock", "gate", "--", "dotnet", "--list-runtimes"));
        Assert.Contains("no leader", await RunAsync(1, "elect", "gate"));
        Assert.Contains("needs a name", await RunAsync(2, "lock", "", "true"));
    }

    public void Dispose() => _patience.Dispose();

    private static async Task AssertNextAsync(IAsyncEnumerator<KeyChange> watch, string key, string? value)
    {
        Assert.True(await watch.MoveNextAsync());
        Assert.Equal((key, value), (watch.Current.Key.ToString(), watch.Current.Current?.Value.ToString()));
    }

    private async Task<string> RunAsync(int exitCode, params string[] arguments)
    {
        var start = OwnProcess.Command(arguments);
        start.Environment["ACTORCLUSTER_ENDPOINTS"] = Endpoints;

        // The program under a lock inherits the output of the process.
        var result = await (arguments[0] == "lock" ? Tool.RunAsync(start) : CommandLine.RunAsync([.. arguments, "-e", Endpoints]));
        Assert.True(result.ExitCode == exitCode, result.ToString());
        return result.Output + result.Error;
    }
}
