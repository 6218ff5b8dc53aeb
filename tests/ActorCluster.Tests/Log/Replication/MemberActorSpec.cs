using ActorCluster.Core;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Machine;
using ActorCluster.Replication;
using ActorCluster.Replication.Peers;
using ActorCluster.Replication.Persistence;
using ActorCluster.Replication.Requests;
using ActorCluster.Replication.Roles;
using ActorCluster.Snapshots;
using Akka.Actor;
using Xunit;
using static ActorCluster.Tests.Replication.Given;

namespace ActorCluster.Tests.Replication;

public sealed class MemberActorSpec : PatientTestKit
{
    private readonly MemberFixture _member;

    public MemberActorSpec() => _member = new MemberFixture(this);

    [Fact]
    public void A_vote_is_said_only_after_it_is_on_disk()
    {
        _member.Start(N1, N2, N3);

        _member.Hear(N2, new VoteRequest(new Term(4), Id(1, 1)));
        var append = FishForHardState(new HardState(new Term(4), N2));
        var early = _member.N2.ReceiveWhile(TimeSpan.FromMilliseconds(20), message => (PeerEnvelope)message);
        Assert.DoesNotContain(early, envelope => envelope.Messages.OfType<VoteReply>().Any());
        _member.Role.Tell(new RoleMessage.Persisted(append.AppendId));

        var reply = _member.N2.FishForMessage<PeerEnvelope>(envelope => envelope.Messages.OfType<VoteReply>().Any());
        Assert.Contains(new VoteReply(new Term(4), true), reply.Messages);
    }

    [Fact]
    public async Task A_follower_hands_all_that_waits_to_the_leader_in_one_message_and_what_is_refused_again()
    {
        _member.Change = raft => raft with { ElectionTimeoutTicksMin = 3000, ElectionTimeoutTicksMax = 6000 };
        _member.Start(N1, N2, N3);
        var answers = new[] { _member.Execute("a"), _member.Execute("b"), _member.Execute("c") };

        _member.HearLeader(N2);
        var forwarded = ExpectForwarded(_member.N2);
        Assert.Equal((new Term(2), 3), (forwarded.Term, forwarded.Commands.Count));

        var number = forwarded.Commands[1].Number;
        _member.Role.Tell(new PeerEnvelope(N2, N1, default, [], Refused: new RefusedCommands(new Term(2), [number], IsOverLimit: false)));
        Assert.Equal(number, Assert.Single(ExpectForwarded(_member.N2).Commands).Number);

        _member.Role.Tell(new PeerEnvelope(N2, N1, default, [], Refused: new RefusedCommands(new Term(2), [number], IsOverLimit: true)));
        Assert.Equal(ActorCluster.Machine.Wire.Failure.Types.Code.TooManyRequests, (await answers[1]).Failure.Code);
        Assert.False(answers[0].IsCompleted || answers[2].IsCompleted);
    }

    [Fact]
    public void Reads_ask_for_their_index_together_and_go_to_the_state_machine_with_it()
    {
        _member.Change = raft => raft with { ElectionTimeoutTicksMin = 3000, ElectionTimeoutTicksMax = 6000 };
        _member.Start(N1, N2, N3);
        ReadRequest[] reads = [new(null, Consistency.Linearizable), new(null, Consistency.Linearizable)];
        _ = _member.Requests.ReadAsync(reads[0], CancellationToken.None);
        _ = _member.Requests.ReadAsync(reads[1], CancellationToken.None);

        _member.HearLeader(N2);
        var request = _member.N2.FishForMessage<PeerEnvelope>(envelope => envelope.Messages.OfType<ReadIndexRequest>().Any()).Messages.OfType<ReadIndexRequest>().Single();
        _member.Hear(N2, new ReadIndexReply(new Term(2), request.ReadId, new LogIndex(12)));

        var answer = _member.StateMachine.ExpectMsg<MachineMessage.AnswerReads>();
        Assert.Equal(new LogIndex(12), answer.Index);
        Assert.Equal(reads, answer.Reads);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(10, false)]
    public void A_follower_promises_no_lease_to_a_leader_with_another_tick(int times, bool promises)
    {
        _member.Change = raft => raft with { Tick = TimeSpan.FromSeconds(1) };
        _member.Start(N1, N2, N3);
        var serializer = new ActorCluster.Raft.RaftSerializer((ExtendedActorSystem)Sys);
        AppendRequest append = new(new Term(2), Id(1, 1), [], LogIndex.Zero, 0, new RequestStamps(new Stamp(1), 1, Stamp.None, 0));
        var sent = new PeerEnvelope(N2, N1, default, [append]) { UnixMs = 1, Tick = TimeSpan.FromSeconds(times) };

        _member.Role.Tell(serializer.FromBinary(serializer.ToBinary(sent), serializer.Manifest(sent)));
        _member.Role.Tell(new RoleMessage.Persisted(FishForHardState(new HardState(new Term(2), null)).AppendId));

        var reply = _member.N2.FishForMessage<PeerEnvelope>(envelope => envelope.Messages is [AppendReply, ..]);
        Assert.Equal((promises, TimeSpan.FromSeconds(1)), (((AppendReply)reply.Messages[0]).Stamps.Promises, reply.Tick));
    }

    [Fact]
    public void A_local_read_asks_no_other_member()
    {
        _member.Start(N1, N2, N3);

        _ = _member.Requests.ReadAsync(new ReadRequest(null, Consistency.Local), CancellationToken.None);

        Assert.Equal(LogIndex.Zero, _member.StateMachine.ExpectMsg<MachineMessage.AnswerReads>().Index);
    }

    [Fact]
    public async Task A_broken_invariant_stops_the_node()
    {
        _member.Start(N1, N2, N3);
        _member.HearLeader(N2);

        // Two leaders in one term.
        _member.HearLeader(N3);

        await Sys.WhenTerminated.WaitAsync(TimeSpan.FromSeconds(10));
        Assert.IsType<InvariantViolation>(_member.Fault.Failure?.Cause);
    }

    [Fact]
    public void It_begins_with_the_newest_snapshot_that_the_log_holds()
    {
        GivenSnapshot(3);
        GivenSnapshot(9);

        // The one through 9 is of lost entries, which an operator has given up.
        var folder = Directory.CreateTempSubdirectory("actorcluster-test-");
        File.WriteAllText(Path.Combine(folder.FullName, "lost-writes.accepted"), LostWrites.OfEntries(new(7), new(9)));
        _member.LossFolder = folder.FullName;
        _member.Start(LogThrough(6), N1);

        AwaitAssert(() => Assert.Equal(3, _member.View.Member.Snapshot.Value));
        Assert.Equal(Id(1, 4), _member.PersistUntilApplied().Entries[0].Id);
        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Without_a_snapshot_that_holds_what_the_log_lacks_it_does_not_start_and_says_what_to_do()
    {
        var state = LogThrough(6);
        state.Apply(new JournalEvent.Compacted(Id(1, 5), new Configuration([N1]), state.HardState));
        GivenSnapshot(3);
        _member.Start(state, N1);

        await Sys.WhenTerminated.WaitAsync(TimeSpan.FromSeconds(10));
        Assert.Contains("begins after entry 5@1, and in /seeded/n1 is no whole snapshot", _member.Fault.Failure!.What);
        Assert.Contains("must not be used; the other members go on without it", _member.Fault.Failure.What);
    }

    [Fact]
    public void A_snapshot_that_is_written_shortens_the_log()
    {
        _member.Start(LogThrough(6), N1);
        _member.PersistUntilApplied();

        _member.Member.Tell(new SnapshotMessage.Written(new SnapshotInfo(new SnapshotId(Id(1, 4)), new Configuration([N1]), 1, 1)));

        var append = _member.Journal.ExpectMsg<JournalAppend>();
        Assert.Equal(Id(1, 4), Assert.IsType<JournalEvent.Compacted>(Assert.Single(append.Events)).Base);
        AwaitAssert(() => Assert.Equal((4, 4), (_member.View.Member.Base.Value, _member.View.Member.Snapshot.Value)));
    }

    [Fact]
    public void Only_a_few_chunks_wait_to_be_stored_and_only_the_last_of_them_is_answered()
    {
        _member.MaxBacklogBytes = 3;
        _member.Change = raft => raft with { ElectionTimeoutTicksMin = 3000, ElectionTimeoutTicksMax = 6000 };
        _member.Start(N1, N2, N3);
        var snapshot = new SnapshotInfo(new(Id(2, 9)), new Configuration([N1, N2, N3]), 100, 0);
        RaftMessage[] chunks = [.. Enumerable.Range(0, 4).Select(offset => new SnapshotChunk(new(2), snapshot, offset, 1, new byte[1]))];

        // The role takes a whole envelope before it hears that a chunk is stored.
        _member.Hear(N2, chunks);
        Assert.Equal([3, 3], WantedOffsets().Take(2).ToList());

        _member.Hear(N2, chunks[3]);
        Assert.Equal(4, WantedOffsets().First());

        IEnumerable<long> WantedOffsets() => Enumerable.Range(0, int.MaxValue)
            .SelectMany(_ => _member.N2.ExpectMsg<PeerEnvelope>().Messages).OfType<SnapshotReply>().Select(reply => reply.Next);
    }

    [Fact]
    public void Append_IDs_are_not_used_again_after_a_write_that_failed()
    {
        _member.Start(N1, N2, N3);
        _member.Hear(N2, new VoteRequest(new Term(4), Id(1, 1)));
        var failed = FishForHardState(new HardState(new Term(4), N2));
        _member.Member.Tell(new MemberMessage.JournalFailed("the journal could not write", new IOException("the disk is full")));
        AwaitAssert(() => Assert.Equal("recovering", _member.View.Member.Role));
        _member.Member.Tell(new MemberMessage.Recovered(Bootstrapped(N1, N2, N3)));
        AwaitAssert(() => Assert.NotEqual("recovering", _member.View.Member.Role));

        _member.Hear(N2, new VoteRequest(new Term(5), Id(1, 1)));
        var next = FishForHardState(new HardState(new Term(5), N2));

        Assert.True(next.AppendId > failed.AppendId);
        _member.Role.Tell(new RoleMessage.Persisted(next.AppendId));
        _member.N2.FishForMessage<PeerEnvelope>(envelope => envelope.Messages.Contains(new VoteReply(new Term(5), true)));
    }

    [Fact]
    public void After_a_write_that_failed_nothing_that_waited_for_it_is_sent_and_it_follows_with_what_is_on_disk()
    {
        _member.Start(N1, N2, N3);
        _member.Hear(N2, new VoteRequest(new Term(4), Id(1, 1)));
        var append = FishForHardState(new HardState(new Term(4), N2));
        _ = _member.Requests.ReadAsync(new ReadRequest(null, Consistency.Linearizable), CancellationToken.None);

        _member.Member.Tell(new MemberMessage.JournalFailed("the journal could not write its event 3", new IOException("the disk is full")));
        AwaitAssert(() => Assert.Equal("recovering", _member.View.Member.Role));
        _member.Role.Tell(new RoleMessage.Persisted(append.AppendId));
        _member.Hear(N2, new AppendRequest(new Term(4), Id(1, 1), [], LogIndex.Zero, 0));
        var said = _member.N2.ReceiveWhile(TimeSpan.FromMilliseconds(50), message => (PeerEnvelope)message).SelectMany(envelope => envelope.Messages);
        Assert.DoesNotContain(said, message => message is VoteReply or AppendReply);

        // What is on the disk: the vote did not get there.
        _member.Member.Tell(new MemberMessage.Recovered(Bootstrapped(N1, N2, N3)));
        AwaitAssert(() => Assert.Equal((true, 1), (_member.View.Member.Role is "follower" or "candidate", _member.View.Member.Term.Value)));
        _member.HearLeader(N2);
        _member.N2.FishForMessage<PeerEnvelope>(envelope => envelope.Messages.OfType<ReadIndexRequest>().Any());
        Assert.False(Sys.WhenTerminated.IsCompleted);
    }

    [Fact]
    public void The_pause_grows_while_the_disk_fails_right_after_each_recovery()
    {
        _member.Start(N1, N2, N3);
        var failed = new MemberMessage.JournalFailed("the journal could not write its event 3", new IOException("the disk is full"));
        EventFilter.Warning(contains: "read again in 200 ms").ExpectOne(() =>
        {
            _member.Member.Tell(failed);
            _member.Member.Tell(new MemberMessage.Recovered(Bootstrapped(N1, N2, N3)));
            _member.Member.Tell(failed);
        });
    }

    [Fact]
    public void After_its_disk_has_failed_a_snapshot_that_is_further_than_the_log_shortens_it_once_the_log_is_there()
    {
        _member.Start(N1, N2, N3);
        AppendRequest append = new(new Term(2), Id(1, 1), [Put(2, 2), Put(2, 3)], new LogIndex(3), 0);
        _member.Hear(N2, append);
        _member.StateMachine.FishForMessage<MachineMessage.Apply>(apply => apply.Entries[^1].Index.Value == 3);
        _member.Member.Tell(new MemberMessage.JournalFailed("the journal could not write its event 3", new IOException("the disk is full")));
        AwaitAssert(() => Assert.Equal("recovering", _member.View.Member.Role));
        _member.Member.Tell(new MemberMessage.Recovered(Bootstrapped(N1, N2, N3)));
        AwaitAssert(() => Assert.NotEqual("recovering", _member.View.Member.Role));

        // The state machine has applied it, the log on the disk does not hold it.
        _member.Member.Tell(new SnapshotMessage.Written(new SnapshotInfo(new SnapshotId(Id(2, 3)), new Configuration([N1, N2, N3]), 1, 1)));
        _member.Hear(N2, append);

        var compacted = _member.Journal.FishForMessage<JournalAppend>(write => write.Events.OfType<JournalEvent.Compacted>().Any());
        Assert.Equal(Id(2, 3), compacted.Events.OfType<JournalEvent.Compacted>().Single().Base);
        _member.ExpectNothingApplied();
        Assert.Null(_member.Fault.Failure);
    }

    /// <summary>A log of entries of term 1.</summary>
    private static PersistedState LogThrough(long last)
    {
        var state = Bootstrapped(N1);
        for (var i = 2; i <= last; i++)
        {
            state.Apply(new JournalEvent.EntriesAppended(Id(1, i - 1), [Put(1, i)]));
        }

        return state;
    }

    private void GivenSnapshot(long index)
    {
        var state = new ReplicatedState();
        for (var i = 1; i <= index; i++)
        {
            state.ApplyNothing(Id(1, i));
        }

        using var cursor = state.BeginSnapshot();
        using var part = new SnapshotFiles(_member.Snapshots).Write(new SnapshotId(cursor.Applied));
        while (cursor.Next() is { } block)
        {
            part.Append(block.Span);
        }

        part.Complete(new SnapshotId(cursor.Applied), cursor.Configuration);
    }

    private static ForwardedCommands ExpectForwarded(Akka.TestKit.TestProbe leader) =>
        leader.FishForMessage<PeerEnvelope>(envelope => envelope.Commands is not null).Commands!;

    private JournalAppend FishForHardState(HardState state) =>
        _member.Journal.FishForMessage<JournalAppend>(append => append.Events.OfType<JournalEvent.HardStateChanged>().Any(changed => changed.State == state));
}
