using ActorCluster.Core.Raft;
using ActorCluster.Core.Raft.Log;
using Xunit;
using static ActorCluster.Core.Tests.Raft.RaftFacts;

namespace ActorCluster.Core.Tests.Raft;

public sealed class SnapshotTransferTests
{
    [Fact]
    public void Chunks_are_small_after_a_skip_and_then_grow_again()
    {
        var snapshot = new SnapshotInfo(new SnapshotId(new EntryId(new(1), new(9))), Configuration.None, 1 << 30, 0);
        var transfer = new SnapshotTransfer(snapshot);
        List<int> kibibytes = [];
        foreach (var skipped in new[] { 100, 5 << 20, 0, 0, 0, 0, 0 })
        {
            var chunk = transfer.NextChunk(new(1), 1 << 20, Options);
            transfer.Answered(new SnapshotReply(new(1), snapshot.Id, chunk.Offset + chunk.Length + skipped, IsComplete: false), Options);
            kibibytes.Add(chunk.Length >> 10);
        }

        Assert.Equal([1024, 1024, 80, 160, 320, 640, 1024], kibibytes);
    }

    [Fact]
    public void A_busy_member_that_replies_only_to_retries_is_sent_small_chunks()
    {
        var snapshot = new SnapshotInfo(new SnapshotId(new EntryId(new(1), new(9))), Configuration.None, 1 << 30, 0);
        var transfer = new SnapshotTransfer(snapshot);
        List<int> kibibytes = [];
        for (var turn = 0; turn < 3; turn++)
        {
            transfer.NextChunk(new(1), 1 << 20, Options);
            var retry = transfer.NextChunk(new(1), 1 << 20, Options);
            transfer.Answered(new SnapshotReply(new(1), snapshot.Id, retry.Offset + retry.Length, IsComplete: false), Options);
            kibibytes.Add(retry.Length >> 10);
        }

        Assert.Equal([1024, 80, 80], kibibytes);
    }

    [Theory]
    [InlineData(false, 11)]
    [InlineData(true, 13)]
    public void Only_an_offer_of_rows_needs_a_kind_of_message_that_earlier_releases_lack(bool offersRows, byte kind)
    {
        var snapshot = new SnapshotInfo(new(new(new(1), new(9))), new([new NodeId("n1")]), 10, 0) { OffersRows = offersRows };
        RaftMessage chunk = new SnapshotTransfer(snapshot).NextChunk(new(1), 10, Options);

        var bytes = CompactWriter.Gather(chunk, MessageCoding.Write)[0];

        var reader = new CompactReader(bytes);
        var received = Assert.IsType<SnapshotChunk>(MessageCoding.Read(ref reader)).Snapshot;
        Assert.Equal((kind, 10L, offersRows), (bytes.Span[0], received.Size, received.OffersRows));
    }

    [Fact]
    public void A_member_that_is_too_busy_for_a_chunk_keeps_its_snapshot()
    {
        var snapshot = new SnapshotInfo(new SnapshotId(new EntryId(new(1), new(9))), Configuration.None, 100, 0);
        var transfer = new SnapshotTransfer(snapshot);
        for (var turn = 0; turn < 10; turn++)
        {
            transfer.NextChunk(new(1), 10, Options);
            transfer.Answered(new SnapshotReply(new(1), snapshot.Id, 10, IsComplete: false), Options);
        }

        Assert.False(transfer.MayBeReplaced);
        Assert.False(transfer.IsDue(Options));
    }

    [Fact]
    public void A_member_that_loses_the_snapshot_again_and_again_gets_it_after_growing_pauses()
    {
        var options = Options;
        var snapshot = new SnapshotInfo(new SnapshotId(new EntryId(new(1), new(9))), Configuration.None, 10, 0);
        var transfer = new SnapshotTransfer(snapshot);
        List<int> pauses = [];
        for (var attempt = 0; attempt < 10; attempt++)
        {
            transfer.NextChunk(new(1), 10, options);
            transfer.Answered(new SnapshotReply(new(1), snapshot.Id, 10, IsComplete: false), options);
            transfer.Answered(new SnapshotReply(new(1), snapshot.Id, 0, IsComplete: false), options);
            pauses.Add(transfer.TicksUntilDue(options) / options.MinElectionTimeoutTicks);
        }

        Assert.Equal([0, 2, 3, 4, 5, 6, 7, 8, 8, 8], pauses);
    }
}
