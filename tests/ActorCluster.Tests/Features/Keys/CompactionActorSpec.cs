using ActorCluster.Core;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Raft;
using ActorCluster.Kv;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using Akka.Actor;
using Akka.TestKit.Xunit2;
using Google.Protobuf;
using Xunit;

namespace ActorCluster.Tests.Kv;

/// <summary>Old versions of keys are forgotten by the leader, and by nobody else.</summary>
public class CompactionActorSpec : TestKit
{
    private const int Keep = 8;

    private readonly FakeReplica _replica;
    private readonly IActorRef _compaction;

    public CompactionActorSpec()
    {
        _replica = new FakeReplica(Sys);
        _compaction = Sys.ActorOf(Props.Create(() => new CompactionActor(_replica, Keep, TimeSpan.FromMilliseconds(1))));
    }

    [Fact]
    public async Task As_many_revisions_as_the_settings_say_can_still_be_read()
    {
        await PutAsync(20);
        Assert.Null(await RejectionAtAsync(2));
        _compaction.Tell(new LeadershipChanged(_replica.Name, new Term(1), IsSelf: true));
        await AwaitConditionAsync(async () => await RejectionAtAsync(2) is not null, TimeSpan.FromSeconds(10));

        // 20 puts after revision 1: what is older than 21 - 8 is gone.
        Assert.Equal(RejectionReason.Compacted, await RejectionAtAsync(12));
        Assert.Null(await RejectionAtAsync(13));
        await PutAsync(10);
        await AwaitConditionAsync(async () => await RejectionAtAsync(20) is not null, TimeSpan.FromSeconds(10));
        Assert.Null(await RejectionAtAsync(31));
    }

    [Fact]
    public async Task A_follower_forgets_nothing()
    {
        await PutAsync(20);
        _compaction.Tell(new LeadershipChanged(new NodeId("n2"), new Term(1), IsSelf: false));
        _compaction.Tell(new Identify(null), TestActor);
        ExpectMsg<ActorIdentity>();
        Assert.Equal(20, _replica.Commands);
        Assert.Null(await RejectionAtAsync(2));
    }

    private async Task PutAsync(int times)
    {
        for (var i = 0; i < times; i++)
        {
            var put = new PutRequest { Key = ByteString.CopyFromUtf8("a"), Value = ByteString.CopyFromUtf8($"{i}") };
            Assert.Null((await _replica.ExecuteAsync(CommandBytes.Put(put.ToByteArray()), CancellationToken.None)).Failure);
        }
    }

    private async Task<RejectionReason?> RejectionAtAsync(long revision)
    {
        var read = new ReadRange(new KeyRange("a"u8.ToArray(), default)) { Revision = new Revision(revision) };
        return (await _replica.ReadAsync(new RangeQuery(read), Consistency.Local, CancellationToken.None)).Rejection?.Reason;
    }
}
