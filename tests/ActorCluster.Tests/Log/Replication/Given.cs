using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using ActorCluster.Replication;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.Configuration;
using Google.Protobuf;

namespace ActorCluster.Tests.Replication;

/// <summary>What the specs of the log's actors begin with.</summary>
internal static class Given
{
    public static readonly NodeId N1 = new("n1");
    public static readonly NodeId N2 = new("n2");
    public static readonly NodeId N3 = new("n3");

    /// <summary>Settings of n1 in a cluster of the given members, with ticks of 10 ms.</summary>
    public static NodeSettings Settings(params NodeId[] members) => NodeSettings.Read(
        ConfigurationFactory.ParseString(
            "actorcluster { raft { tick = 10ms, heartbeat-ticks = 2, election-timeout-ticks { min = 5, max = 10 } }\n members {\n"
            + string.Join("\n", members.Select((member, i) =>
                $"{member} {{ client = \"127.0.0.1:{1000 + i}\", http = \"127.0.0.1:{2000 + i}\", remoting = \"127.0.0.1:{3000 + i}\" }}"))
            + "} }"),
        N1);

    /// <summary>What a new cluster's journal holds.</summary>
    public static PersistedState Bootstrapped(params NodeId[] members) =>
        PersistedState.Of(Bootstrap.Events(new Configuration(Settings(members).Members.Select(member => member.Info))));

    /// <summary>A command that puts a key.</summary>
    public static ReadOnlyMemory<byte> Command(string key = "k", string value = "v") =>
        CommandBytes.Put(new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) }.ToByteArray());

    public static EntryId Id(long term, long index) => new(new Term(term), new LogIndex(index));

    public static Entry Put(long term, long index, string key = "k", string value = "v") => new(Id(term, index), EntryKind.Command, Command(key, value));

    /// <summary>Props of an actor that hands everything to another one: a probe in the place of a child.</summary>
    public static Props Forwarding(IActorRef to) => Props.Create(() => new Forwarder(to));

    private sealed class Forwarder(IActorRef to) : UntypedActor
    {
        protected override void OnReceive(object message) => to.Forward(message);
    }
}
