using ActorCluster.Core;
using ActorCluster.Core.Kv;
using ActorCluster.Kv;
using ActorCluster.Machine;
using ActorCluster.StateMachine;
using Google.Protobuf;
using Xunit;
using Answer = ActorCluster.Machine.Wire.Answer;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;
using RequestOp = ActorCluster.Kv.Wire.RequestOp;

namespace ActorCluster.Tests.Kv;

public sealed class DeletionLimitTests
{
    private const long Heap = 16_000_000;

    private static readonly NodeId Name = new("n1");

    private readonly NodeView _view = new(Name);
    private int? _usedAtNextRead;

    [Theory]
    [InlineData(25, 1_000_000, false)]
    [InlineData(40, 10_000, false)]
    [InlineData(40, 10_001, true)]
    [InlineData(90, 1000, false)]
    [InlineData(90, 1001, true)]
    public async Task A_range_is_deleted_only_if_its_deletions_fit(int percentUsed, long keys, bool isRefused)
    {
        Use(percentUsed);
        var answer = await DeleteAsync(Limit(keys, Task.FromResult(new Answer())));
        Assert.Equal(isRefused ? Code.Invalid : null, answer.Failure?.Code);
    }

    [Fact]
    public async Task Two_deletions_at_once_do_not_both_count_on_the_same_room()
    {
        Use(40);
        var applied = new TaskCompletionSource<Answer>();
        var limit = Limit(10_000, applied.Task);
        var (first, second) = (DeleteAsync(limit), DeleteAsync(limit));

        _usedAtNextRead = 50; // A command is answered before the view shows its effect.
        applied.SetResult(new Answer());

        Assert.Equal((null, Code.Invalid), ((await first).Failure, (await second).Failure?.Code));
    }

    /// <summary>The same range in both branches of a transaction.</summary>
    private static Task<Answer> DeleteAsync(DeletionLimit limit)
    {
        var delete = new RequestOp { RequestDeleteRange = new() { Key = ByteString.CopyFrom(1), RangeEnd = ByteString.CopyFrom(2) } };
        var txn = new Machine.Wire.Operation { Txn = new() { Success = { delete }, Failure = { delete } } };
        return limit.ExecuteAsync(Admitted.Of(CommandBytes.Of(DateTimeOffset.UnixEpoch, txn)), default);
    }

    private void Use(int percent) => _view.KeySpace = new(Heap / 100 * percent, []);

    private DeletionLimit Limit(long keys, Task<Answer> answer)
    {
        var count = new ReadAnswer(new RangeQueryResult(new([], false, keys)), null, Consistency.Linearizable, default, default, 0, Name);
        return new DeletionLimit(Heap, _view, ReadAsync, (_, _) => answer);

        Task<ReadAnswer> ReadAsync(Query? query, CancellationToken cancellation)
        {
            if (_usedAtNextRead is { } percent)
            {
                Use(percent);
            }

            return Task.FromResult(count);
        }
    }
}
