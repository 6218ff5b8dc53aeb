using ActorCluster.Core.Tests.Simulation;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine.Wire;
using ActorCluster.Replication.Peers;
using Akka.Persistence;
using Google.Protobuf;
using Xunit;

namespace ActorCluster.Tests.Seeded;

/// <summary>Holds the actors to the diagram of a write in src/docs/internals/architecture.md.</summary>
public sealed class WritePathTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_write_at_an_idle_leader_takes_five_messages_and_those_of_Akka_Persistence(int seed) => SeededThread.Run(seed, random =>
    {
        var cluster = IdleCluster(random);
        var leader = cluster.Leader!;

        // The answer does not wait for the second follower.
        cluster.Nodes.First(node => node != leader).Disk.Profile = Disk(flushMs: 10);
        var taken = new List<string>();
        cluster.Loop.Trace.Taking += (node, path, message) =>
        {
            if (node == leader.Name.Name)
            {
                taken.Add($"{path} {message.GetType().Name}{(message is IJournalResponse ? " (Akka.Persistence)" : "")}");
            }
        };

        var put = new PutRequest { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFrom(new CommandKey(1, 1).Encode().Span) };
        var command = new Command { AtUnixMs = 1, Operations = { new Operation { Put = put } } };
        var answer = leader.Running!.Replica.ExecuteAsync(command.ToByteArray(), CancellationToken.None);
        Assert.True(cluster.Loop.Run(() => answer.IsCompleted, TimeSpan.FromSeconds(1)));

        Assert.True(answer is { Result.Failure: null });
        Assert.Equal(
            """
            /user/raft/role RequestsWait
            /user/raft/journal JournalAppend
            /user/raft/journal WriteMessagesSuccessful (Akka.Persistence)
            /user/raft/journal WriteMessageSuccess (Akka.Persistence)
            /user/raft/role Persisted
            /user/raft/role PeerEnvelope
            /user/raft/machine Apply
            """,
            string.Join('\n', taken));
    });

    internal static DiskProfile Disk(int flushMs) =>
        new(TimeSpan.FromMilliseconds(flushMs), TimeSpan.Zero) { MinFlush = TimeSpan.FromMilliseconds(flushMs) };

    /// <summary>Three members, shortly after a heartbeat.</summary>
    internal static SeededCluster IdleCluster(Random random)
    {
        var profile = SeededProfile.Draw(SeededScenario.Elections, random) with
        {
            Members = 3,
            Network = new NetworkProfile(0, 0, TimeSpan.FromMilliseconds(0.1)),
            Disk = Disk(flushMs: 1),
            JumpsPerMille = 0,
            StartsWithin = TimeSpan.Zero,
            SnapshotEvery = 1_000_000,
            Preferred = null,
        };
        var cluster = new SeededCluster(profile, random, new SeededTrace(null));
        cluster.Loop.Run(() => false, TimeSpan.FromSeconds(3));
        var isHeard = false;
        cluster.Loop.Trace.Taking += (_, _, message) => isHeard |= message is PeerEnvelope;
        Assert.True(cluster.Loop.Run(() => isHeard, TimeSpan.FromSeconds(1)));
        var isQuiet = false;
        cluster.Loop.After(TimeSpan.FromMilliseconds(2), () => isQuiet = true);
        Assert.True(cluster.Loop.Run(() => isQuiet, TimeSpan.FromSeconds(1)));
        return cluster;
    }
}
