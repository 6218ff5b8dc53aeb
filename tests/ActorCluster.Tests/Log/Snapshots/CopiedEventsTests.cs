using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Settings;
using ActorCluster.Snapshots;
using ActorCluster.StateMachine;
using Xunit;

namespace ActorCluster.Tests.Snapshots;

/// <summary>A small command can add much to topics. That must reach the disk as soon as if it had been published.</summary>
public sealed class CopiedEventsTests : PatientTestKit
{
    private const int LimitBytes = 500_000;

    private readonly ReplicatedState _state = new();

    [Fact]
    public void Dead_letters_make_a_snapshot_due()
    {
        Apply(new Publish("t", [new NewEvent("", "", new byte[2 * LimitBytes])]));
        var received = (Received)Apply(new ReceiveEvents("t", "g", "m", 1));

        AssertDueAfter(new SettleEvents("t", "g", "m", received.Generation, Settlement.DeadLetter, [1]));
    }

    [Fact]
    public void A_trace_that_goes_into_many_events_makes_a_snapshot_due()
    {
        var trace = TraceContext.Parse("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01", $"a={new string('b', 200)}");

        AssertDueAfter(new Publish("t", [.. Enumerable.Repeat(new NewEvent("", "", default), 10_000)]) { Trace = trace });
    }

    [Fact]
    public void The_chunk_of_a_large_event_takes_no_more_memory_than_it_needs()
    {
        Apply(new Publish("t", [new NewEvent("", "", new byte[LimitBytes])]));

        var chunk = Assert.Single(_state.EventArchive.Plan(atLeastBytes: 1));

        Assert.True(System.Runtime.InteropServices.MemoryMarshal.TryGetArray(chunk.Content(), out var buffer));
        Assert.InRange(buffer.Array!.Length, LimitBytes, LimitBytes * 11 / 10);
    }

    private void AssertDueAfter(Operation operation)
    {
        var pump = new SnapshotPump(new SnapshotSettings(1000, LimitBytes), Sys.Scheduler, CreateTestProbe(), TestActor);
        pump.Replaced(0, _state);
        pump.Applied([], _state);
        TestActor.Tell("not yet", TestActor);
        Apply(operation);
        pump.Applied([], _state);
        TestActor.Tell("never", TestActor);

        ExpectMsg("not yet");
        ExpectMsg<SnapshotMessage>();
    }

    private OperationResult Apply(Operation operation) =>
        Assert.Single(_state.Apply(new EntryId(new Term(1), _state.Applied.Index.Next), new Command(1, [operation])).Results);
}
