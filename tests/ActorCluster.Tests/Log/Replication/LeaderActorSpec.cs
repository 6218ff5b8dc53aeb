using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Replication;
using ActorCluster.Replication.Peers;
using ActorCluster.Replication.Roles;
using Akka.Actor;
using Xunit;
using static ActorCluster.Tests.Replication.Given;
using Failure = ActorCluster.Machine.Wire.Failure;

namespace ActorCluster.Tests.Replication;

public sealed class LeaderActorSpec : PatientTestKit
{
    private readonly MemberFixture _member;

    /// <summary>Time stands still, so that no leader loses its followers.</summary>
    public LeaderActorSpec()
        : base(HandScheduler.Hocon) => _member = new MemberFixture(this);

    [Fact]
    public void A_single_member_elects_itself_and_applies_what_it_has_written()
    {
        _member.Lead();

        _ = _member.Execute();
        var (append, entries) = _member.ExpectEntries();
        Assert.Equal(Id(2, 3), Assert.Single(entries).Id);
        _member.ExpectNothingApplied();
        _member.Role.Tell(new RoleMessage.Persisted(append.AppendId));

        Assert.Equal(Id(2, 3), Assert.Single(_member.StateMachine.ExpectMsg<MachineMessage.Apply>().Entries).Id);
        AwaitAssert(() => Assert.Equal(("leader", 3, 3), (_member.View.Member.Role, _member.View.Member.Last.Value, _member.View.Member.Commit.Value)));
    }

    [Fact]
    public void Commands_that_come_while_a_write_is_under_way_are_one_write_and_one_message_to_each_follower()
    {
        _member.LeadThree();
        _member.Hear(N2, new AppendReply(new Term(2), true, new LogIndex(2), Term.Zero, LogIndex.Zero, 0));
        _ = _member.Execute();
        var (first, _) = _member.ExpectEntries();
        for (var i = 0; i < 50; i++)
        {
            _ = _member.Execute($"k{i}");
        }

        _member.ExpectNothingWritten();
        _member.Role.Tell(new RoleMessage.Persisted(first.AppendId));
        _member.ExpectNothingWritten();
        _member.Hear(N2, new AppendReply(new Term(2), true, new LogIndex(3), Term.Zero, LogIndex.Zero, 0));

        Assert.Equal(50, _member.ExpectEntries().Entries.Count);
        _member.N2.FishForMessage<PeerEnvelope>(envelope => envelope.Messages.OfType<AppendRequest>().Any(append => append.Entries.Count == 50));
    }

    [Fact]
    public void Commands_of_another_term_are_refused_and_those_of_its_own_are_appended()
    {
        _member.LeadThree();
        Forward(N3, 1, (70, 1));
        Forward(N3, 2, (71, 1));

        Assert.Single(_member.ExpectEntries().Entries);
        var refused = _member.N3.FishForMessage<PeerEnvelope>(envelope => envelope.Refused is not null).Refused!;
        Assert.Equal((new Term(1), false), (refused.Term, refused.IsOverLimit));
        Assert.Equal([70], refused.Numbers);
    }

    [Fact]
    public void What_is_not_appended_when_the_leader_steps_down_goes_to_the_next_one()
    {
        _member.LeadThree();
        _ = _member.Execute("first");
        _member.ExpectEntries();
        _ = _member.Execute("waits");
        Forward(N3, 2, (70, 1));

        _member.HearLeader(N2, term: 5);

        Assert.Equal([70], _member.N3.FishForMessage<PeerEnvelope>(envelope => envelope.Refused is not null).Refused!.Numbers);
        var forwarded = _member.N2.FishForMessage<PeerEnvelope>(envelope => envelope.Commands is not null).Commands!;
        Assert.Equal(new Term(5), forwarded.Term);
        Assert.True(CommandCodec.TryDecode(Assert.Single(forwarded.Commands).Bytes, out var command, out _));
        Assert.Equal("waits", System.Text.Encoding.UTF8.GetString(((Core.Kv.Put)command.Operations[0]).Key.Span));
    }

    [Fact]
    public void What_comes_while_another_member_is_about_to_take_over_waits()
    {
        _member.LeadThree();
        _member.Hear(N2, new AppendReply(new Term(2), true, new LogIndex(2), Term.Zero, LogIndex.Zero, 0));
        _member.Role.Tell(new Input.TransferRequested(N2));
        _member.N2.FishForMessage<PeerEnvelope>(envelope => envelope.Messages.OfType<TimeoutNow>().Any());

        _ = _member.Execute();
        _member.ExpectNothingWritten();
        _member.HearLeader(N2, term: 3);

        Assert.Single(_member.N2.FishForMessage<PeerEnvelope>(envelope => envelope.Commands is not null).Commands!.Commands);
    }

    [Fact]
    public void A_batch_is_bounded()
    {
        _member.Change = raft => raft with { MaxBatchBytes = 150 };
        _member.LeadThree();
        Forward(N3, 2, (1, 100), (2, 100), (3, 100));

        for (var i = 0; i < 3; i++)
        {
            var (append, entries) = _member.ExpectEntries();
            Assert.Single(entries);
            _member.Role.Tell(new RoleMessage.Persisted(append.AppendId));
            _member.Hear(N2, new AppendReply(new Term(2), true, entries[0].Id.Index, Term.Zero, LogIndex.Zero, 0));
        }
    }

    [Fact]
    public async Task What_is_above_the_limit_of_uncommitted_bytes_is_refused_at_once()
    {
        _member.Change = raft => raft with { MaxUncommittedBytes = 200 };
        _member.LeadThree();
        Forward(N3, 2, (1, 100), (2, 90), (3, 20), (4, 10), (5, 1));

        // The third one has no room beside the first two, the fourth has, and then nothing has.
        var refused = _member.N3.FishForMessage<PeerEnvelope>(envelope => envelope.Refused is not null).Refused!;
        Assert.Equal([3, 5], refused.Numbers);
        Assert.True(refused.IsOverLimit);
        var (append, entries) = _member.ExpectEntries();
        Assert.Equal([100, 90, 10], entries.Select(entry => entry.Payload.Length));

        // On its own disk, and nowhere else.
        _member.Role.Tell(new RoleMessage.Persisted(append.AppendId));
        Assert.Equal(Failure.Types.Code.TooManyRequests, (await _member.Execute()).Failure.Code);
    }

    [Fact]
    public void A_command_is_taken_where_nothing_else_waits_however_large_it_is()
    {
        _member.Change = raft => raft with { MaxUncommittedBytes = 50 };
        _member.LeadThree();
        _member.Hear(N2, new AppendReply(new Term(2), true, new LogIndex(2), Term.Zero, LogIndex.Zero, 0));
        Forward(N3, 2, (1, 300));

        Assert.Equal(300, Assert.Single(_member.ExpectEntries().Entries).Payload.Length);
    }

    private void Forward(NodeId from, long term, params (long Number, int Size)[] commands) => _member.Role.Tell(new PeerEnvelope(
        from, N1, default, [], new ForwardedCommands(new Term(term), [.. commands.Select(one => new ForwardedCommand(one.Number, new byte[one.Size]))])));
}
