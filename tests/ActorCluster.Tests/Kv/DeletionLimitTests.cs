using ActorCluster.Core;
using ActorCluster.Core.Kv;
using ActorCluster.Kv;
using ActorCluster.Machine;
using Google.Protobuf;
using Xunit;
using Answer = ActorCluster.Machine.Wire.Answer;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Tests.Kv;

public sealed class DeletionLimitTests
{
    private const long Heap = 1_600_000;

    [Theory]
    [InlineData(25, 1_000_000, false)]
    [InlineData(40, 1000, false)]
    [InlineData(40, 1001, true)]
    [InlineData(90, 100, false)]
    [InlineData(90, 101, true)]
    public async Task A_range_is_deleted_only_if_its_deletions_fit(int percentUsed, long keys, bool isRefused)
    {
        var name = new NodeId("n1");
        var view = new NodeView(name) { KeySpace = new(Heap / 100 * percentUsed, []) };
        var count = new ReadAnswer(new RangeQueryResult(new([], false, keys)), null, Consistency.Linearizable, default, default, 0, name);
        var limit = new DeletionLimit(Heap, view, (_, _) => Task.FromResult(count), (_, _) => Task.FromResult(new Answer()));
        var delete = new ActorCluster.Kv.Wire.DeleteRangeRequest { Key = ByteString.CopyFrom(1), RangeEnd = ByteString.CopyFrom(2) };
        var inner = new ActorCluster.Kv.Wire.RequestOp { RequestDeleteRange = delete };
        var txn = new Machine.Wire.Operation { Txn = new() { Success = { inner } } };

        var answer = await limit.ExecuteAsync(CommandBytes.Of(DateTimeOffset.UnixEpoch, txn), default);

        Assert.Equal(isRefused ? Code.Invalid : null, answer.Failure?.Code);
    }
}
