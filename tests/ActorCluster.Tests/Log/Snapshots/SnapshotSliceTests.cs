using ActorCluster.Core;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Settings;
using ActorCluster.Snapshots;
using ActorCluster.StateMachine;
using Akka.Actor;
using Akka.TestKit.Xunit2;
using Xunit;

namespace ActorCluster.Tests.Snapshots;

public sealed class SnapshotSliceTests : TestKit
{
    [Theory]
    [InlineData(0, 1)]
    [InlineData(40, 10)]
    public void A_slice_that_has_waited_behind_other_work_is_longer(int waitedMs, int blocks)
    {
        var (state, clock) = (new ReplicatedState(), new SteppingClock());
        for (var i = 1; i <= 50; i++)
        {
            state.Apply(new(new(1), new(i)), new Command(1, [new Put(new[] { (byte)i }, new byte[100_000])]));
        }

        var pump = new SnapshotPump(new SnapshotSettings(Entries: 0, Bytes: 0), clock, CreateTestProbe(), TestActor);
        pump.Applied([], state);
        ExpectMsg<SnapshotMessage.Begin>();
        clock.Elapsed += TimeSpan.FromMilliseconds(waitedMs);

        pump.WriteSlice();

        TestActor.Tell("end");
        Assert.InRange(ReceiveWhile(message => message as SnapshotMessage.Block).Count, blocks, blocks + 2);
    }

    /// <summary>Each look takes a little less than a millisecond.</summary>
    private sealed class SteppingClock : ITimeProvider
    {
        public TimeSpan Elapsed { get; set; }

        public DateTimeOffset Now => default;

        public TimeSpan MonotonicClock => HighResMonotonicClock;

        public TimeSpan HighResMonotonicClock => Elapsed += TimeSpan.FromMilliseconds(0.9);
    }
}
