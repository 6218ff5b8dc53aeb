using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.StateMachine.Restoring;
using ActorCluster.Core.Tests.StateMachine;
using Xunit;

namespace ActorCluster.Core.Tests.StateMachine;

public sealed class RestoredStateTests
{
    private static readonly byte[] Key = [1];

    private long _nowUnixMs = 1_800_000_000_000;

    [Fact]
    public void No_revision_is_given_out_twice_whichever_backups_are_restored() => Assert.All(Tier.Seeds(0, Tier.Pick(40, 400)), seed =>
    {
        var random = new Random(seed);
        var state = new ReplicatedState();
        List<ReadOnlyMemory<byte>[]> backups = [Save(state)];
        var highest = state.Revision;
        for (var step = 0; step < 60; step++)
        {
            _nowUnixMs += random.Next(2, 3000);
            switch (random.Next(5))
            {
                case 0:
                    backups.Add(Save(state));
                    break;
                case 1:
                    state = Restore(backups[random.Next(backups.Count)]);
                    Apply(state, new RaiseRevision(IsAfterLoss: false));
                    break;
                default:
                    Write(state);
                    Assert.True(state.Revision > highest, $"seed {seed}: revision {state.Revision} follows {highest}");
                    highest = state.Revision;
                    break;
            }
        }

        Assert.InRange(highest.Value, 1, (_nowUnixMs + 1) * RaiseRevision.RevisionsPerMs);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_history_stays_readable_and_lost_revisions_are_compacted(bool isRaised)
    {
        var state = Restore(Save(Write(Write(new()))));
        var restored = state.Revision;
        if (isRaised)
        {
            Apply(state, new RaiseRevision(IsAfterLoss: false));
        }

        state = SnapshotProperties.Load(Save(Write(state)));

        long[] kept = [2, 3, restored.Value, state.Revision.Value];
        Assert.Equal([1, 2, 2, 3], kept.Select(each => Read(each).Result!.KeyValues[0].Version));
        long[] lost = [4, restored.Value - 1, .. isRaised ? [restored.Value + 2, state.Revision.Value - 2] : (long[])[]];
        Assert.All(lost, each => Assert.Equal(RejectionReason.Compacted, Read(each).Rejection?.Reason));
        Assert.Equal(RejectionReason.Compacted, state.Keys.Read(new Txn([], [ReadAt(4)], [])).Rejection?.Reason);
        Assert.Null(state.Keys.Lost.EndOf(restored.Next));
        Assert.Equal(3, state.Keys.Lost.CountBack(state.Revision, isRaised ? 4 : 2));

        (RangeResult? Result, Rejection? Rejection) Read(long revision) => DeferredRead(state, ReadAt(revision));
    }

    [Fact]
    public void Only_the_first_raise_after_a_restore_counts()
    {
        var state = Restore(Save(Write(new())));
        Assert.True(state.Counts.IsRaiseDue);
        Apply(state, new RaiseRevision(IsAfterLoss: false));
        var raised = state.Revision;

        _nowUnixMs += 1000;
        Apply(state, new RaiseRevision(IsAfterLoss: false));

        Assert.Equal((false, raised), (state.Counts.IsRaiseDue, state.Revision));
    }

    [Fact]
    public void Webhook_IDs_keep_the_mark_of_the_first_restore_or_loss()
    {
        var first = _nowUnixMs;
        var state = Restore(Save(Write(new())));
        _nowUnixMs += 1000;
        state = Restore(Save(Write(state)));
        Assert.Equal(first, ReusedOffsets.AfterUnixMs(state.Context.Store));

        state = Write(new());
        Apply(state, new RaiseRevision(IsAfterLoss: true));
        Assert.InRange(ReusedOffsets.AfterUnixMs(state.Context.Store)!.Value, 1, _nowUnixMs - 1);
        Assert.NotNull(state.Keys.Lost.EndOf(new(3)));
    }

    private static ReadRange ReadAt(long revision) => new(new KeyRange(Key, default)) { Revision = new(revision) };

    private static (RangeResult? Result, Rejection? Rejection) DeferredRead(ReplicatedState state, ReadRange read)
    {
        var (result, rejection) = state.Ask(new RangeQuery(read));
        return (((RangeQueryResult?)result)?.Range, rejection);
    }

    private static ReadOnlyMemory<byte>[] Save(ReplicatedState state) => [.. SnapshotProperties.Blocks(state.BeginSnapshot())];

    private static ReplicatedState Restore(ReadOnlyMemory<byte>[] backup) =>
        SnapshotProperties.Load([.. RestoredState.Of(backup, pausesCluster: false)]);

    private ReplicatedState Write(ReplicatedState state) => Apply(state, new Put(Key, Key));

    private ReplicatedState Apply(ReplicatedState state, Operation operation)
    {
        Assert.Null(state.Apply(new EntryId(new(1), state.Applied.Index.Next), new Command(_nowUnixMs, [operation])).Rejection);
        return state;
    }
}
