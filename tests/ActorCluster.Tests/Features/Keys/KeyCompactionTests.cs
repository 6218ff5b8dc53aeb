using ActorCluster.Core;
using ActorCluster.Core.Kv;
using ActorCluster.Keys;
using ActorCluster.Kv.Wire;
using ActorCluster.Machine;
using Google.Protobuf;
using Xunit;

namespace ActorCluster.Tests.Kv;

public sealed class KeyCompactionTests : PatientTestKit
{
    private readonly FakeReplica _replica;

    public KeyCompactionTests() => _replica = new FakeReplica(Sys);

    [Fact]
    public async Task As_many_revisions_as_the_settings_say_can_still_be_read()
    {
        var compaction = new KeyCompaction(_replica, keep: 8);
        await PutAsync(20);
        await compaction.RunOnceAsync(CancellationToken.None);

        // 20 puts after revision 1: what is older than 21 - 8 is gone.
        Assert.Equal(RejectionReason.Compacted, await RejectionAtAsync(12));
        Assert.Null(await RejectionAtAsync(13));

        // A quarter more than is kept does not yet pay for a compaction.
        await PutAsync(2);
        await compaction.RunOnceAsync(CancellationToken.None);
        Assert.Null(await RejectionAtAsync(13));
        await PutAsync(1);
        await compaction.RunOnceAsync(CancellationToken.None);
        Assert.Equal(RejectionReason.Compacted, await RejectionAtAsync(15));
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
