using System.Net;
using System.Net.Sockets;
using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Wire;
using ActorCluster.Tests.Client;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Cli;

/// <summary>A port that listens and never reads looks like a frozen node.</summary>
public sealed class FrozenEndpointTests : IDisposable
{
    private readonly TcpListener _frozen = new(IPAddress.Loopback, 0);

    public FrozenEndpointTests() => _frozen.Start();

    private string Frozen => _frozen.LocalEndpoint.ToString()!;

    [Fact]
    public async Task Requests_go_to_the_next_node_and_the_frozen_one_gets_no_write()
    {
        await using var served = await ScriptedNode.StartAsync(ScriptedNode.PutAsync);
        Assert.Equal("OK", (await CommandLine.RunAsync("kv", "put", "written once", "", "-e", $"{Frozen},{served.Address}")).Output.Trim());

        do
        {
            using var thawed = await _frozen.AcceptTcpClientAsync().WaitAsync(ServedNode.Patience);
            using var received = new StreamReader(thawed.GetStream());
            Assert.DoesNotContain("written once", await received.ReadToEndAsync().WaitAsync(ServedNode.Patience), StringComparison.Ordinal);
        }
        while (_frozen.Pending());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Long]
    public async Task A_TLS_handshake_waits_as_long_as_the_timeout_allows(bool isToOneMember)
    {
        using var stop = new CancellationTokenSource();
        using var patient = ClusterCalls.Probing([$"https://{Frozen}"], timeout: TimeSpan.FromHours(1));
        using var hasty = ClusterCalls.Probing([$"https://{Frozen}"]);
        var waiting = new MembersClient(isToOneMember ? patient.OnceAt($"https://{Frozen}") : patient).ListAsync(stop.Token);
        using var accepted = await _frozen.AcceptTcpClientAsync().WaitAsync(ServedNode.Patience);

        var failure = await Assert.ThrowsAsync<ActorClusterException>(() => new MembersClient(hasty).ListAsync());
        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        Assert.Contains("no connection was made in time", failure.Message);
    }

    [Fact]
    [Long]
    public async Task A_node_without_a_leader_is_chosen_only_if_no_other_answers()
    {
        await using var served = await ServedNode.AloneAsync();
        await using var cut = new ServedNode("n1", ServedNode.Member("n1") + ServedNode.Member("n2"));
        await cut.StartAsync();
        await served.GetAsync("/readyz"); // The first request builds the table of routes.
        Assert.Equal(0, (await CommandLine.RunAsync("kv", "put", "k", "", "-e", $"{cut.Client},{served.Client}")).ExitCode);

        using var alone = ClusterCalls.Probing([cut.Client, Frozen]);
        Assert.Equal(0, await alone.Choice.ChooseAsync(default));
    }

    [Fact]
    public async Task A_write_goes_to_the_next_node_if_the_last_one_has_just_gone()
    {
        await using var next = await ScriptedNode.StartAsync(ScriptedNode.PutAsync);
        using var calls = ClusterCalls.Probing([$"127.0.0.1:{Server.Nodes.FreePorts.Take(1)[0]}", next.Address]);
        calls.Choice.Answered(cursor: 0);
        Assert.Equal(7, await new KeysClient(calls).PutAsync("k", ""));
    }

    [Fact]
    public async Task The_failure_names_every_endpoint_when_all_are_frozen()
    {
        using var client = ClusterCalls.Probing([Frozen, $"http://{Frozen}"], timeout: TimeSpan.FromMilliseconds(100));
        var failure = await Assert.ThrowsAsync<ActorClusterException>(() => new MembersClient(client).ListAsync());
        Assert.Equal([Frozen, $"http://{Frozen}"], failure.Message.Split("; ").Select(part => part.Split(": no answer within")[0]));
    }

    [Fact]
    public async Task A_repeated_call_ends_when_every_endpoint_has_timed_out_once()
    {
        using var calls = new ClusterCalls([Frozen, Frozen], ServedNode.Patience, Credentials.None, limit: TimeSpan.FromMilliseconds(100));
        var attempts = 0;
        await Assert.ThrowsAsync<ActorClusterException>(() => new Attempts(calls, Repetition.Read).RunAsync(
            node => ++attempts <= 2 ? node.SendAsync(new(HttpMethod.Get, "/"), default) : throw new InvalidOperationException("again"),
            default));
        Assert.Equal(2, attempts);
    }

    public void Dispose() => _frozen.Dispose();
}
