using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using Xunit;

namespace ActorCluster.Core.Tests.StateMachine;

public sealed class AnswerRoomTests
{
    private const int Keys = 1000;

    private static readonly KeyRange All = KeyRange.Prefix(default);
    private static readonly Txn ManyRanges = new([], [.. Enumerable.Repeat(new ReadRange(All) { KeysOnly = true }, 100)], []);

    private readonly ReplicatedState _state = new();

    public AnswerRoomTests() =>
        Apply(0, [.. Enumerable.Range(0, Keys).Select(key => new Put(BitConverter.GetBytes(key), new byte[100]))]);

    [Theory]
    [InlineData(0)]
    [InlineData(10_000)]
    public void A_command_makes_the_same_changes_without_room_for_its_answer(long maxAnswerBytes)
    {
        var (result, isWhole) = Apply(maxAnswerBytes, ManyRanges, new DeleteRange(All) { WithPrevious = true });

        Assert.Equal((false, null, 3), (isWhole, result.Rejection, _state.Revision.Value));
        Assert.All(((TxnResult)result.Results[0]).Results, range => Assert.Empty(((RangeResult)range).KeyValues));
        Assert.Equal((Keys, 0), (((DeleteRangeResult)result.Results[1]).Deleted, ((DeleteRangeResult)result.Results[1]).Previous.Count));
        Assert.Equal(0, ((RangeQueryResult)_state.Ask(new RangeQuery(new ReadRange(All))).Result!).Range.Count);
    }

    [Fact]
    public void Only_the_keys_within_a_limit_need_room()
    {
        var (result, isWhole) = Apply(10_000, new Txn([], [new ReadRange(All) { Limit = 2, SortTarget = SortTarget.ModRevision }], []));

        Assert.Equal((true, 2), (isWhole, ((RangeResult)((TxnResult)result.Results[0]).Results[0]).KeyValues.Count));
    }

    [Fact]
    public void A_read_without_room_is_refused_and_the_next_one_has_its_own()
    {
        var refused = _state.Ask(new TxnQuery(ManyRanges), 1_000_000);
        var answered = (TxnQueryResult)_state.Ask(new TxnQuery(ManyRanges)).Result!;

        Assert.Equal((null, RejectionReason.Invalid), (refused.Result, refused.Rejection?.Reason));
        Assert.All(answered.Txn.Results, range => Assert.Equal(Keys, ((RangeResult)range).KeyValues.Count));
    }

    private (ApplyResult Result, bool IsWhole) Apply(long maxAnswerBytes, params Operation[] operations)
    {
        var id = new EntryId(new Term(1), _state.Applied.Index.Next);
        return (_state.Apply(id, new Command(1, operations), maxAnswerBytes, out var isWhole), isWhole);
    }
}
