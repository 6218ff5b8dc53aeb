using ActorCluster.Client;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Hosting;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Routing;
using ActorCluster.Tests.Harness;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace ActorCluster.Tests.Client;

/// <summary>Three scripted nodes, which all say that the second one leads.</summary>
public sealed class LeaderRoutingTests : IAsyncLifetime
{
    private const int Leader = 1;

    private readonly Func<HttpContext, Task>[] _responses = [ScriptedNode.PutAsync, ScriptedNode.PutAsync, ScriptedNode.PutAsync];
    private ScriptedNode[] _nodes = [];
    private ActorClusterClient _client = null!;
    private volatile int _lastCalled;

    private string Endpoints => string.Join(',', _nodes.Select(node => node.Address));

    public async Task InitializeAsync()
    {
        _nodes = await Task.WhenAll(Enumerable.Range(0, 3).Select(node => ScriptedNode.StartAsync(call => RespondAsync(node, call))));
        _client = new(Endpoints, retryFor: TimeSpan.FromMilliseconds(1));
    }

    public async Task DisposeAsync()
    {
        await _client.DisposeAsync();
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
    }

    [Fact]
    public async Task Reads_follow_the_writes_to_the_leader_unless_they_name_a_revision()
    {
        await WhenAtLeaderAsync();

        Assert.Equal(Leader, await NodeOfAsync(_client.Keys.GetAsync("k")));
        Assert.Equal(Leader, await NodeOfAsync(_client.Keys.GetAsync("k", ReadLevel.Lease)));
        Assert.Equal(0, await NodeOfAsync(_client.Keys.GetAsync("k", ReadLevel.Local.Since(7))));
        Assert.Equal(Leader, await NodeOfAsync(_client.Keys.GetAsync("k", ReadLevel.Local)));
        Assert.Equal(Leader, await NodeOfAsync(_client.Keys.GetAsync("k", ReadLevel.Bounded(TimeSpan.FromSeconds(1)))));
    }

    [Fact]
    public async Task Only_a_query_that_could_miss_the_writes_follows_them()
    {
        await WhenAtLeaderAsync();
        Array.Fill(_responses, ScriptedNode.Json(400, """{"code":"invalid","error":"no such table"}"""));
        Task QueryAsync(ReadLevel? level) => Assert.ThrowsAsync<ActorClusterException>(() => _client.QueryAsync("select * from t", level));

        Assert.Equal(Leader, await NodeOfAsync(QueryAsync(ReadLevel.Local)));
        Assert.Equal(0, await NodeOfAsync(QueryAsync(level: null)));
    }

    [Fact]
    public async Task A_client_that_only_reads_locally_stays_at_its_first_endpoint()
    {
        await Eventually.HoldsAsync("the leader's endpoint is known", async () =>
        {
            await _client.Keys.GetAsync("k", ReadLevel.Local);
            return _client.Calls.Leaders!.EndpointOf(space: null) == Leader;
        });

        Assert.Equal(0, await NodeOfAsync(_client.Keys.GetAsync("k", ReadLevel.Local)));
    }

    [Fact]
    public async Task A_local_read_is_answered_when_the_leader_is_lost()
    {
        await WhenAtLeaderAsync();
        _responses[Leader] = ScriptedNode.Lose;

        Assert.Equal(0, await NodeOfAsync(_client.Keys.GetAsync("k", ReadLevel.Local)));
    }

    [Fact]
    public async Task A_frozen_leader_gets_probes_and_no_call()
    {
        _responses[Leader] = call => Task.Delay(Timeout.Infinite, call.RequestAborted);
        await _client.Keys.PutAsync("k", "v");
        await Eventually.HoldsAsync("the leader is probed", () => !_nodes[Leader].Calls.IsEmpty);

        Assert.Equal(0, await NodeOfAsync(_client.Keys.PutAsync("k", "v")));
        Assert.All(_nodes[Leader].Calls, call => Assert.Equal("GET /livez", call));
    }

    [Fact]
    public async Task A_leader_that_becomes_unreachable_fails_one_call_and_is_used_again_when_it_is_back()
    {
        await WhenAtLeaderAsync();
        _responses[Leader] = ScriptedNode.Lose;

        await Assert.ThrowsAsync<OutcomeUnknownException>(() => _client.Keys.PutAsync("k", "v"));
        for (var i = 0; i < 5; i++)
        {
            Assert.Equal(0, await NodeOfAsync(_client.Keys.PutAsync("k", "v")));
        }

        _responses[Leader] = ScriptedNode.PutAsync;
        await WhenAtLeaderAsync();
    }

    [Fact]
    public async Task A_call_that_begins_at_the_leader_still_tries_every_endpoint()
    {
        await WhenAtLeaderAsync();
        _responses[0] = ScriptedNode.Lose;
        _responses[Leader] = ScriptedNode.Lose;

        Assert.Equal(2, await NodeOfAsync(_client.Keys.GetAsync("k")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_leader_that_holds_a_canceled_call_is_kept_only_if_it_takes_other_writes(bool takesWrite)
    {
        var clock = new HeldTime();
        await _client.DisposeAsync();
        var endpoints = ActorCluster.Client.Wire.Endpoints.Parse(Endpoints);
        _client = new(new ClusterCalls(endpoints, TimeSpan.Zero, Credentials.None, followsLeaders: true, clock: clock));
        await WhenAtLeaderAsync();
        using var givingUp = new CancellationTokenSource();
        _responses[Leader] = call => call.Request.Path == CommitCall.Method
            ? Task.Delay(Timeout.Infinite, call.RequestAborted)
            : ScriptedNode.PutAsync(call);
        var held = _client.CommitAsync(new AtomicCommit().Put("k", "v"), givingUp.Token);
        clock.Now += 2 * Attempts.AnswerExpectedWithin;
        if (takesWrite)
        {
            await _client.Keys.PutAsync("k", "v");
        }

        await givingUp.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => held);
        Assert.Equal(takesWrite ? Leader : 0, _client.Calls.Cursor);
    }

    [Fact]
    public void A_client_looks_for_no_leader_if_it_has_one_endpoint_or_is_told_not_to()
    {
        using var single = new ActorClusterClient(_nodes[0].Address);
        using var told = new ActorClusterClient(new ClientConfiguration().Add($"{Endpoints};FollowLeader=false").ToOptions(json: null));

        Assert.Null(single.Calls.Leaders);
        Assert.Null(told.Calls.Leaders);
    }

    private Task WhenAtLeaderAsync() =>
        Eventually.HoldsAsync("a put goes to the leader", async () => await NodeOfAsync(_client.Keys.PutAsync("k", "v")) == Leader);

    private async Task<int> NodeOfAsync(Task call)
    {
        await call;
        return _lastCalled;
    }

    private Task RespondAsync(int node, HttpContext call)
    {
        call.Response.Headers[LeaderTracker.NodeHeader] = $"n{node}";
        if (call.Request.Path != "/livez")
        {
            call.Response.Headers[LeaderTracker.LeaderHeader] = $"n{Leader}";
            _lastCalled = node;
        }

        return _responses[node](call);
    }
}
