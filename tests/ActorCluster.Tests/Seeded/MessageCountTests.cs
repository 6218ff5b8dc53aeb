using ActorCluster.Core.Events;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Tests.Simulation;
using ActorCluster.Events;
using ActorCluster.Machine;
using ActorCluster.Replication.Peers;
using Google.Protobuf;
using Xunit;
using Operation = ActorCluster.Machine.Wire.Operation;

namespace ActorCluster.Tests.Seeded;

/// <summary>Counts the network messages among three members. They cost more than anything else in a small request.</summary>
public sealed class MessageCountTests
{
    /// <summary>To each follower: the entries, their acknowledgement, and the commit index.</summary>
    private const int OfCommit = 6;

    [Theory]
    [InlineData(1)]
    [InlineData(64)]
    public void Concurrent_puts_share_one_commit(int count) => Check(atLeader: false, 1 + OfCommit, replica =>
        Enumerable.Range(1, count).Select(number => replica.ExecuteAsync(PutOf(number), default)));

    [Theory]
    [InlineData(1)]
    [InlineData(64)]
    public void Concurrent_gets_at_a_follower_share_one_round_trip(int count) => Check(atLeader: false, 2, replica =>
        Enumerable.Range(1, count).Select(_ =>
            replica.ReadAsync(new RangeQuery(new(new KeyRange("k"u8.ToArray(), default))), Consistency.Linearizable, default)));

    [Fact]
    public void A_batch_of_events_takes_one_commit() => Check(atLeader: true, OfCommit, replica =>
    {
        var publish = new Publish("t", [.. Enumerable.Repeat(new NewEvent("", "", new byte[256]), 100)]);
        return [replica.Log.Requests.ExecuteAsync(CommandBytes.Of(DateTimeOffset.UnixEpoch, TopicService.OperationOf(publish)), default)];
    });

    [Theory]
    [InlineData(1)]
    [InlineData(2000)]
    public void Puts_during_a_followers_flush_share_a_message_but_do_not_wait_for_a_slow_disk(int flushMs) => SeededThread.Run(1, random =>
    {
        var cluster = WritePathTests.IdleCluster(random);
        var follower = cluster.Nodes.First(node => node != cluster.Leader);
        follower.Disk.Profile = WritePathTests.Disk(flushMs);
        var forwards = 0;
        cluster.Loop.Trace.Taking += (_, _, message) => forwards += message is PeerEnvelope { Commands: not null } ? 1 : 0;

        List<Task> puts = [cluster.Leader!.Running!.Replica.ExecuteAsync(PutOf(1), default)];
        foreach (var number in Enumerable.Range(2, 4))
        {
            cluster.Loop.After(
                TimeSpan.FromMilliseconds(0.18 * number), () => puts.Add(follower.Running!.Replica.ExecuteAsync(PutOf(number), default)));
        }

        // A follower that is still flushing hears of commits with the heartbeats.
        Assert.True(cluster.Loop.Run(() => puts.Count(put => put.IsCompleted) == 5, TimeSpan.FromMilliseconds(400)));
        Assert.Equal(1, forwards);
    });

    private static ReadOnlyMemory<byte> PutOf(int number) => CommandBytes.Of(DateTimeOffset.UnixEpoch, new Operation
    {
        Put = new() { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFrom(new CommandKey(1, number).Encode().Span) },
    });

    private static void Check(bool atLeader, int expected, Func<Replica, IEnumerable<Task>> send) => SeededThread.Run(1, random =>
    {
        var cluster = WritePathTests.IdleCluster(random);
        var envelopes = 0;
        cluster.Loop.Trace.Taking += (_, _, message) => envelopes += message is PeerEnvelope ? 1 : 0;

        var requests = send(cluster.Nodes.First(node => atLeader == (node == cluster.Leader)).Running!.Replica).ToList();
        var isQuiet = false;
        cluster.Loop.After(TimeSpan.FromMilliseconds(5), () => isQuiet = true);
        cluster.Loop.Run(() => isQuiet, TimeSpan.FromSeconds(1));

        Assert.All(requests, request => Assert.True(request.IsCompletedSuccessfully));
        Assert.Equal(expected, envelopes);
    });
}
