using ActorCluster.Core.ActorStores;
using ActorCluster.Core.Events;
using ActorCluster.Core.Tests.ActorStores;
using ActorCluster.Settings;
using ActorCluster.Snapshots;
using ActorCluster.StateMachine;
using Akka.Actor;
using Xunit;

namespace ActorCluster.Tests.Snapshots;

public sealed class FreedFilesTests : FolderTestKit
{
    private readonly ActorReplica _replica = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Snapshots_follow_until_both_kept_ones_are_small_or_no_file_can_be_written(bool canWrite)
    {
        var (state, files) = (_replica.State, new EventFiles(new DiskFolder(Folder)));
        foreach (var id in new[] { "a", "b" })
        {
            _replica.Apply(new AppendEvents(id, 1, 0, 1, 2, [new(1, [], new byte[id == "a" ? 900_000 : 200_000]), new(2, [], default)]));
            state.EventArchive.Moved(Write(state.EventArchive.Plan(atLeastBytes: 1)));
        }

        var pump = new SnapshotPump(new SnapshotSettings(1000, 1000), Sys.Scheduler, CreateTestProbe(), TestActor);
        pump.Replaced(_replica.FileBytes, state);
        _replica.Apply(new DeleteEvents("a", 1));
        List<long> sizes = [];
        while (sizes.Count < 10 && NextRequest() is { } request)
        {
            // The first time, this comes too late for the chunks that were planned.
            _replica.Apply(new DeleteEvents("b", 1));
            if (request is SnapshotMessage.FileEvents(var chunks))
            {
                pump.Filed(new SnapshotMessage.EventsFiled(Write(canWrite ? chunks : [])), state);
                ExpectMsg<SnapshotMessage.Begin>();
            }

            sizes.Add(_replica.FileBytes);
            pump.Ended(hasFailed: false);
        }

        Assert.InRange(sizes.Count, 2, 3);
        Assert.All(sizes[^2..], size => Assert.Equal(canWrite, size < 1000));

        Dictionary<EventChunk, ChunkPlace> Write(IReadOnlyList<EventChunk> chunks)
        {
            Dictionary<EventChunk, ChunkPlace> places = [];
            files.Write(chunks, places);
            return places;
        }

        object? NextRequest()
        {
            pump.Applied([], state);
            TestActor.Tell("end");
            return ExpectMsg<object>() is SnapshotMessage request && ExpectMsg<string>() == "end" ? request : null;
        }
    }

    [Fact]
    public void After_a_start_a_snapshot_frees_the_files_that_only_the_older_one_has()
    {
        var pump = new SnapshotPump(new SnapshotSettings(1000, 1000), Sys.Scheduler, CreateTestProbe(), TestActor);
        pump.Replaced(0, _replica.State);

        pump.Found(eventFileBytes: 900_000);
        pump.Applied([], _replica.State);

        ExpectMsg<SnapshotMessage.Begin>();
    }

    [Fact]
    public void A_snapshot_that_failed_to_free_files_is_tried_again_after_a_pause()
    {
        var clock = new Clock();
        var pump = new SnapshotPump(new SnapshotSettings(1000, 1000), clock, CreateTestProbe(), TestActor);
        pump.Replaced(0, _replica.State);
        pump.Found(eventFileBytes: 900_000);
        pump.Applied([], _replica.State);
        pump.Ended(hasFailed: true);

        pump.Applied([], _replica.State);
        Assert.False(pump.IsBusy);

        clock.MonotonicClock += TimeSpan.FromMinutes(1);
        pump.Applied([], _replica.State);
        Assert.True(pump.IsBusy);
    }

    private sealed class Clock : ITimeProvider
    {
        public DateTimeOffset Now => DateTimeOffset.UnixEpoch + MonotonicClock;

        public TimeSpan MonotonicClock { get; set; }

        public TimeSpan HighResMonotonicClock => MonotonicClock;
    }
}
