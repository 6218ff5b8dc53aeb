using System.Text;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Events.Wire;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Replication;
using ActorCluster.Replication.Requests;
using ActorCluster.Settings;
using ActorCluster.Snapshots;
using ActorCluster.StateMachine;
using ActorCluster.Tests.Replication;
using Akka.Actor;
using Akka.TestKit;
using Xunit;
using static ActorCluster.Tests.Replication.Given;
using Failure = ActorCluster.Machine.Wire.Failure;
using Operation = ActorCluster.Machine.Wire.Operation;

namespace ActorCluster.Tests.StateMachine;

public sealed class StateMachineActorSpec : PatientTestKit
{
    private readonly NodeView _view = new(N1);
    private readonly TestProbe _files;
    private readonly InFlightRequests _requests;
    private readonly IActorRef _machine;

    public StateMachineActorSpec()
    {
        var (view, fault, files) = (_view, new NodeFault(LogScope.Of(Sys)), _files = CreateTestProbe());
        var requests = _requests = new InFlightRequests(Given.Settings(N1), _view, Sys.Scheduler);
        _machine = ActorOfAsTestActorRef<StateMachineActor>(
            ActorProps.Of(() => new StateMachineActor(
                Admitted.Operations, view, requests, fault, new SnapshotSettings(5, 1 << 20), files, new FakeReplica(Sys), _ => null)),
            TestActor,
            "machine");
        _machine.Tell(new MachineMessage.Begin(null, new ReplicatedState()));
    }

    [Fact]
    public async Task A_client_is_answered_by_its_own_node_with_the_revision_that_its_command_made()
    {
        var (first, second) = (Execute("a"), Execute("b"));
        _machine.Tell(new MachineMessage.Apply([NoOp(1), Handed(2), Put(2, 3), Handed(4)]));

        var answers = new[] { await first, await second };
        Assert.Equal([(2L, 2L), (4L, 4L)], answers.Select(answer => (answer.Index, answer.Revision)));
        Assert.All(answers, answer => Assert.NotNull(Assert.Single(answer.Results).Put));
        Assert.Equal((Id(2, 4), 4), (_view.Machine.Applied, _view.Machine.Revision));
    }

    [Fact]
    public async Task An_entry_of_a_later_release_stops_the_node_and_nothing_after_it_is_applied()
    {
        _machine.Tell(new MachineMessage.Apply([NoOp(1)]));
        _machine.Tell(new MachineMessage.Apply([new Entry(Id(2, 2), EntryKind.Command, FormatGateTests.OfLaterRelease), Put(2, 3)]));

        Assert.Equal(Id(2, 1), _view.Machine.Applied);
        await Sys.WhenTerminated.WaitAsync(TimeSpan.FromSeconds(30));
    }

    [Fact]
    public async Task An_unknown_nested_field_stops_the_node_only_if_its_writer_knew_the_field()
    {
        var put = CommandBytes.Put(Convert.FromHexString("0A016B7801"));
        Entry EntryAt(int index, bool isStrict) => new(Id(2, index), EntryKind.Command, CommandBytes.Named(put, new(1, index), isStrict));
        _machine.Tell(new MachineMessage.Apply([EntryAt(1, isStrict: false)]));
        _machine.Tell(new MachineMessage.Apply([EntryAt(2, isStrict: true), Put(2, 3)]));

        Assert.Equal((Id(2, 1), 2), (_view.Machine.Applied, _view.Machine.Revision));
        await Sys.WhenTerminated.WaitAsync(TimeSpan.FromSeconds(30));
    }

    [Fact]
    public void A_command_that_is_not_there_once_a_later_term_is_waits_for_the_next_leader()
    {
        var answer = Execute("a");
        var lost = Handed(1, handedInTerm: 1);
        _machine.Tell(new MachineMessage.Apply([new Entry(Id(1, 1), EntryKind.NoOp, default)]));
        Assert.False(_requests.Commands.HasAny());

        _machine.Tell(new MachineMessage.Apply([NoOp(2)]));

        Assert.True(_requests.Commands.TryTake(out var again));
        Assert.Equal(lost.Payload.ToArray(), again.Bytes.ToArray());
        Assert.False(answer.IsCompleted);
    }

    [Fact]
    public async Task Whether_a_snapshot_that_takes_the_place_of_the_state_holds_a_command_is_not_known()
    {
        var (handed, waiting) = (Execute("a"), Execute("b"));
        Handed(1);
        var info = new SnapshotInfo(new SnapshotId(Id(3, 20)), Configuration.None, 100, 1);
        _machine.Tell(new MachineMessage.Restore(info));
        _machine.Tell(new SnapshotMessage.Loaded(info, StateThrough(20)));

        Assert.Equal(Failure.Types.Code.OutcomeUnknown, (await handed).Failure.Code);
        Assert.False(waiting.IsCompleted);
    }

    [Fact]
    public async Task A_snapshot_that_takes_the_place_of_the_state_wakes_live_queries()
    {
        var woken = _view.QuerySignals.Next("store", "id").WaitAsync(Timeout.InfiniteTimeSpan, TimeProvider.System, default);
        var info = new SnapshotInfo(new SnapshotId(Id(3, 20)), Configuration.None, 100, 1);
        _machine.Tell(new MachineMessage.Restore(info));
        _machine.Tell(new SnapshotMessage.Loaded(info, StateThrough(20)));
        Assert.Null(await Record.ExceptionAsync(() => woken.WaitAsync(LocalCluster.Patience)));
    }

    [Fact]
    public void A_leaders_word_holds_only_for_a_state_that_has_an_entry_of_its_term()
    {
        var read = new ReadRequest(null, Consistency.Linearizable);
        _machine.Tell(new MachineMessage.Apply([NoOp(1), Put(2, 2)]));
        _machine.Tell(new MachineMessage.AnswerReads(new LogIndex(2), [read], new ReadProof(N1, new Term(3), false)));
        Assert.False(read.IsCompleted);

        _machine.Tell(new MachineMessage.Apply([Put(3, 3)]));
        Assert.True(read.IsCompleted);
    }

    [Fact]
    public async Task A_read_is_answered_once_its_index_is_applied()
    {
        var read = new ReadRequest(new RangeQuery(new ReadRange(KeyRange.Single(Encoding.UTF8.GetBytes("k")))), Consistency.Linearizable);
        _machine.Tell(new MachineMessage.AnswerReads(new LogIndex(2), [read]));
        _machine.Tell(new MachineMessage.Apply([NoOp(1)]));
        Assert.False(read.IsCompleted);

        _machine.Tell(new MachineMessage.Apply([Put(2, 2, "k", "seen")]));

        var answer = await read.Task;
        var pair = Assert.Single(Assert.IsType<RangeQueryResult>(answer.Result).Range.KeyValues);
        Assert.Equal("seen", Encoding.UTF8.GetString(pair.Value.Span));
        Assert.Equal((2, 2), (answer.Applied.Value, answer.Revision));
    }

    [Fact]
    public async Task A_refused_command_and_bytes_that_are_none_change_nothing_and_say_so()
    {
        var invalid = _requests.ExecuteAsync(CommandBytes.Of(new Operation { Publish = new Publish { Topic = "no such name!" } }), CancellationToken.None);
        var broken = _requests.ExecuteAsync(new byte[] { 1, 2, 3 }, CancellationToken.None);
        _machine.Tell(new MachineMessage.Apply([Handed(1), Handed(2)]));

        Assert.Equal(Failure.Types.Code.Invalid, (await invalid).Failure.Code);
        Assert.Equal(Failure.Types.Code.Invalid, (await broken).Failure.Code);
        Assert.Equal((Id(2, 2), 1), (_view.Machine.Applied, _view.Machine.Revision));
    }

    [Fact]
    public void A_topic_is_told_of_once_for_each_batch()
    {
        var probe = CreateTestProbe();
        Sys.EventStream.Subscribe(probe.Ref, typeof(TopicAdvanced));
        var publish = CommandBytes.Of(new Operation { Publish = new Publish { Topic = "t", Events = { new NewEvent(), new NewEvent() } } });

        _machine.Tell(new MachineMessage.Apply(
            [new Entry(Id(2, 1), EntryKind.Command, publish), new Entry(Id(2, 2), EntryKind.Command, publish)]));

        Assert.Equal(new TopicAdvanced("t", 4), probe.ExpectMsg<TopicAdvanced>());
        probe.ExpectNothingSoFar();
    }

    [Fact]
    public void A_snapshot_is_of_the_state_at_its_begin_and_is_written_while_the_apply_goes_on()
    {
        _machine.Tell(new MachineMessage.Apply([.. Enumerable.Range(1, 5).Select(i => Put(2, i, $"k{i}"))]));
        var begin = _files.ExpectMsg<SnapshotMessage.Begin>();
        Assert.Equal(Id(2, 5), begin.Id.Last);

        // Nothing is begun anew while one is under way.
        _machine.Tell(new MachineMessage.Apply([.. Enumerable.Range(6, 5).Select(i => Put(2, i, $"k{i}"))]));
        Assert.Equal(5, ReadSnapshot().Count);
        _machine.Tell(new MachineMessage.Apply([Put(2, 11)]));
        _files.ExpectNothingSoFar();

        _machine.Tell(new SnapshotMessage.Ended(true));
        _machine.Tell(new MachineMessage.Apply([Put(2, 12)]));
        Assert.Equal(Id(2, 12), _files.ExpectMsg<SnapshotMessage.Begin>().Id.Last);
    }

    [Fact]
    public void Of_a_large_state_one_is_begun_when_what_was_applied_since_the_last_one_weighs_half_as_much()
    {
        var info = new SnapshotInfo(new SnapshotId(Id(3, 20)), Configuration.None, Size: 3000, Checksum: 1);
        _machine.Tell(new MachineMessage.Restore(info));
        _files.ExpectMsg<SnapshotMessage.Load>();
        _machine.Tell(new SnapshotMessage.Loaded(info, StateThrough(20)));

        // Entries without a command weigh 128 bytes each.
        _machine.Tell(new MachineMessage.Apply([.. Enumerable.Range(21, 11).Select(i => new Entry(Id(3, i), EntryKind.NoOp, default))]));
        _files.ExpectNothingSoFar();
        _machine.Tell(new MachineMessage.Apply([new Entry(Id(3, 32), EntryKind.NoOp, default)]));
        Assert.Equal(Id(3, 32), _files.ExpectMsg<SnapshotMessage.Begin>().Id.Last);
    }

    [Fact]
    public async Task A_leaders_snapshot_takes_the_place_of_the_state_and_what_is_applied_next_waits_for_it()
    {
        var news = CreateTestProbe();
        Sys.EventStream.Subscribe(news.Ref, typeof(TopicAdvanced));
        var late = new ReadRequest(new RangeQuery(new ReadRange(KeyRange.Prefix(default))), Consistency.Linearizable);
        _machine.Tell(new MachineMessage.Apply([NoOp(1)]));
        _machine.Tell(new MachineMessage.AnswerReads(new LogIndex(21), [late]));
        var info = new SnapshotInfo(new SnapshotId(Id(3, 20)), Configuration.None, 100, 1);

        _machine.Tell(new MachineMessage.Restore(info));
        Assert.Equal(info, _files.ExpectMsg<SnapshotMessage.Load>().Info);
        _machine.Tell(new MachineMessage.Apply([Put(3, 21, "later")]));
        Assert.Equal(Id(2, 1), _view.Machine.Applied);
        _machine.Tell(new SnapshotMessage.Loaded(info, StateThrough(20)));

        Assert.Equal(Id(3, 21), _view.Machine.Applied);
        Assert.Equal(2, ((RangeQueryResult)(await late.Task).Result!).Range.Count);
        Assert.Equal(new TopicAdvanced("t", 1), news.ExpectMsg<TopicAdvanced>());
    }

    private static ReplicatedState StateThrough(long index)
    {
        var state = new ReplicatedState();
        state.Apply(Id(1, 1), new Core.Machine.Command(1, [new Core.Kv.Put(new byte[] { 1 }, default), new Core.Events.Publish("t", [new Core.Events.NewEvent("", "", default)])]));
        while (state.Applied.Index.Value < index)
        {
            state.ApplyNothing(Id(3, state.Applied.Index.Value + 1));
        }

        return state;
    }

    /// <summary>Everything in the snapshot that the machine is writing.</summary>
    private RangeResult ReadSnapshot()
    {
        var (loader, bytes) = (new StateLoader(), new List<byte>());
        while (_files.ReceiveOne(TimeSpan.FromSeconds(5)) is SnapshotMessage.Block block)
        {
            bytes.AddRange(block.Bytes.Span);
            _machine.Tell(new SnapshotMessage.BlockWritten());
        }

        var all = new ReadOnlyMemory<byte>([.. bytes]);
        while (!loader.IsComplete)
        {
            var needed = loader.Needed;
            loader.Take(all[..needed]);
            all = all[needed..];
        }

        return ((RangeQueryResult)loader.State.Ask(new RangeQuery(new ReadRange(KeyRange.Prefix(default)))).Result!).Range;
    }

    private static Entry NoOp(long index) => new(Id(2, index), EntryKind.NoOp, default);

    private Task<Answer> Execute(string key) => _requests.ExecuteAsync(Command(key), CancellationToken.None);

    /// <summary>The next command that waits is handed to a leader, and stands at this place in the log.</summary>
    private Entry Handed(long index, long handedInTerm = 2)
    {
        Assert.True(_requests.Commands.TryTake(out var pending));
        Assert.True(pending.TryHandTo(new Term(handedInTerm)));
        return new Entry(Id(handedInTerm, index), EntryKind.Command, pending.Bytes);
    }
}
