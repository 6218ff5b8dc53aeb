using ActorCluster.Settings;
using Akka.Event;
using Xunit;

namespace ActorCluster.Tests.Settings;

public sealed class LostPeerLogFilterTests
{
    private const string Remoting = "remoting (akka://actorcluster)";
    private const string Connection = "akka.tcp://actorcluster@host:3/system/endpointManager/reliableEndpointWriter-1";

    private readonly LogFilterEvaluator _filter = new([new LostPeerLogFilter()]);

    [Fact]
    public void The_error_that_does_not_name_a_frozen_peer_is_dropped()
    {
        const string Protocol = "akka.tcp://c@host:3/system/transports/akkaprotocolmanager.tcp.0/akkaProtocol-1";
        Assert.False(IsKept(Protocol, "No response from remote. Handshake timed out or transport failure detector triggered."));
        Assert.True(IsKept(Protocol, "Error while decoding incoming Akka PDU"));
    }

    [Fact]
    public void Failed_attempts_to_join_are_named_once()
    {
        var attempts = Enumerable.Range(2, 3).Select(count => new Association("Couldn't join seed nodes after [{0}] attempts", count));
        Assert.Single(attempts, line => _filter.ShouldTryKeepMessage(new Warning("cluster", GetType(), line), out _));
    }

    [Fact]
    public void The_exit_code_that_Akka_assumes_is_dropped()
    {
        const string Text = "CoordinatedShutdown invoked due to [Reason:ActorSystemTerminateReason]. Exiting with [ExitCode:0].";
        Assert.False(_filter.ShouldTryKeepMessage(new Info("CoordinatedShutdown (akka://c)", typeof(LostPeerLogFilterTests), Text), out _));
    }

    [Fact]
    public void The_reason_why_a_peer_is_not_reached_is_kept_once_for_each_peer()
    {
        Assert.True(IsKept(Remoting, "Tried to associate with unreachable remote address [akka.tcp://c@host:1]. Reason: [Connection refused]"));
        Assert.False(IsKept(Remoting, "Tried to associate with unreachable remote address [akka.tcp://c@host:1]. Reason: [Connection refused]"));
        Assert.True(IsKept(Remoting, "Tried to associate with unreachable remote address [akka.tcp://c@host:2]. Reason: [Connection refused]"));
    }

    [Fact]
    public void The_end_of_a_connection_is_dropped_and_other_errors_are_kept()
    {
        Assert.False(IsKept(Connection, "Disassociated"));
        Assert.True(IsKept(Connection, "Transient error while writing"));
        Assert.True(IsKept("akka://actorcluster/user/raft", "Disassociated"));
    }

    [Fact]
    public void A_program_that_keeps_connecting_to_the_remoting_port_is_named_once()
    {
        const string Stray = "Another program than a node seems to have connected";
        Assert.True(IsKept("TcpTransport", $"Closed the connection to host:1. {Stray}"));
        Assert.False(IsKept("TcpTransport", $"Closed the connection to host:2. {Stray}"));
    }

    [Fact]
    public void The_orderly_end_of_remoting_is_dropped()
    {
        Assert.False(_filter.ShouldTryKeepMessage(new Info("remoting-terminator", typeof(LostPeerLogFilterTests), "Remoting shut down."), out _));
        Assert.True(IsKept("remoting-terminator", "Remoting could not be shut down"));
    }

    [Fact]
    public void The_stack_trace_of_a_lost_connection_is_not_written_out()
    {
        var message = new Association("Association with remote system {0} has failed; address is now gated for {1} ms. Reason is: [{2}]", "akka.tcp://c@host:1", 200.0, new Unwritten("Disassociated"));
        Assert.False(_filter.ShouldTryKeepMessage(new Warning(Connection, typeof(LostPeerLogFilterTests), message), out _));
    }

    [Fact]
    public void Gossip_of_shared_data_that_a_new_node_cannot_read_yet_is_dropped()
    {
        Assert.False(IsKept(Connection, "Deserialization failed for message with serializer id [6] addressed to [user,ddataReplicator]."));
        Assert.True(IsKept(Connection, "Deserialization failed for message with serializer id [6] addressed to [user,raft]."));
    }

    private bool IsKept(string source, string message) =>
        _filter.ShouldTryKeepMessage(new Warning(source, typeof(LostPeerLogFilterTests), message), out _);

    private sealed class Unwritten(string message) : Exception(message)
    {
        public override string ToString() => throw new InvalidOperationException("it is written out");
    }

    private sealed class Association(string format, params object[] parts) : LogMessage(DefaultLogMessageFormatter.Instance, format)
    {
        public override string ToString() => string.Format(null, Format, parts);

        public override string Unformatted() => Format;

        public override IEnumerable<object> Parameters() => parts;
    }
}
