using System.Net;
using System.Net.Sockets;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Client;
using Google.Protobuf;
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
        await using var served = await ServedNode.AloneAsync();
        using (var client = new ClusterClient([Frozen, served.Client]))
        {
            var listing = client.SendAsync(HttpMethod.Get, "/v1/topics", null, default);
            var put = await client.PutAsync(new() { Key = ByteString.CopyFromUtf8("written once") }, default);
            using var topics = await listing;
            Assert.Equal((2, HttpStatusCode.OK), (put.Header.Revision, topics.StatusCode));
        }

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
    public async Task A_TLS_handshake_waits_as_long_as_the_timeout_allows(bool isToOneMember)
    {
        using var stop = new CancellationTokenSource();
        using var patient = new ClusterClient([$"https://{Frozen}"], TimeSpan.FromHours(1));
        using var hasty = new ClusterClient([$"https://{Frozen}"]);
        using var member = patient.ChannelTo($"https://{Frozen}");
        Task waiting = isToOneMember
            ? member.CallAsync("/etcdserverpb.KV/Range", new Kv.Wire.RangeRequest(), Kv.Wire.RangeResponse.Parser, stop.Token)
            : patient.StatusAsync(stop.Token);
        using var accepted = await _frozen.AcceptTcpClientAsync().WaitAsync(ServedNode.Patience);

        var failure = await Assert.ThrowsAsync<UnreachableException>(() => hasty.StatusAsync(default));
        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        Assert.Contains("no connection was made in time", failure.Message);
    }

    [Fact]
    public async Task A_node_without_a_leader_is_chosen_only_if_no_other_answers()
    {
        await using var served = await ServedNode.AloneAsync();
        await using var cut = new ServedNode("n1", ServedNode.Member("n1") + ServedNode.Member("n2"));
        await cut.StartAsync();
        await MemberCommands.GetAsync(served.Client, "k");
        using var warm = new ClusterClient([served.Client]);
        (await warm.SendAsync(HttpMethod.Get, "/livez", null, default)).Dispose(); // The first request builds the table of routes.
        using var both = new ClusterClient([cut.Client, served.Client]);
        Assert.Equal(2, (await both.PutAsync(new() { Key = ByteString.CopyFromUtf8("k") }, default)).Header.Revision);

        using var alone = new ClusterClient([cut.Client, Frozen]);
        using var status = await alone.SendAsync(HttpMethod.Get, "/status", null, default);
        Assert.Equal(HttpStatusCode.OK, status.StatusCode);
    }

    [Fact]
    public async Task The_failure_names_every_endpoint_when_all_are_frozen()
    {
        using var client = new ClusterClient([Frozen, $"http://{Frozen}"], TimeSpan.FromMilliseconds(100));
        var failure = await Assert.ThrowsAsync<UnreachableException>(() => client.StatusAsync(default));
        Assert.Equal([Frozen, $"http://{Frozen}"], failure.Message.Split("; ").Select(part => part.Split(": no answer within")[0]));
    }

    [Fact]
    public async Task A_repeated_call_ends_when_every_endpoint_has_timed_out_once()
    {
        using var calls = new ClusterCalls([Frozen, Frozen], ServedNode.Patience, Credentials.None, limit: TimeSpan.FromMilliseconds(100));
        var attempts = 0;
        await Assert.ThrowsAsync<ActorCluster.Client.ActorClusterException>(() => new Attempts(calls, Repetition.Read).RunAsync(
            node => ++attempts <= 2 ? node.SendAsync(new(HttpMethod.Get, "/"), default) : throw new InvalidOperationException("again"),
            default));
        Assert.Equal(2, attempts);
    }

    public void Dispose() => _frozen.Dispose();
}
