using ActorCluster.Core.Paxos;
using ActorCluster.Core.Raft;
using Xunit;

namespace ActorCluster.Core.Tests.Paxos;

/// <summary>Two proposers, n1 and n2, with their acceptors; n3 is dead.</summary>
public sealed class ProposerTests
{
    private static readonly PaxosOptions Options = new(TimeoutTicks: 500, ResendTicks: 10, MaxPauseTicks: 8, KeepDeletedTicks: 500, SweepTicks: 200, MaxHeld: 10);
    private static readonly Voter[] Voters = [Founder("n1"), Founder("n2"), Founder("n3")];
    private readonly Dictionary<Voter, Acceptor> acceptors = Voters[..2].ToDictionary(voter => voter, _ => new Acceptor());
    private readonly Dictionary<Voter, Proposer> proposers = Voters[..2].ToDictionary(voter => voter, voter => new Proposer(voter.Name, 1, Options, 1));
    private readonly List<(Voter From, PaxosEnvelope Sent)> network = [];
    private readonly List<RegisterResult> results = [];
    private long now;

    public ProposerTests()
    {
        foreach (var voter in Voters[..2])
        {
            Step(voter, new ProposerInput.Configured(new Era(new LogIndex(1), Voters)));
            Write(voter, $"opens {voter.Name}");
            Deliver();
        }

        Assert.Equal(2, results.Count);
        results.Clear();
    }

    [Fact]
    public void A_proposal_that_one_survivor_refuses_does_not_wait_for_a_dead_node()
    {
        MeetHalfway("k");
        Assert.Single(results);
        PassTicks(Options.ResendTicks + Options.MaxPauseTicks);
        Assert.Equal(2, results.Count(result => result.Outcome == RegisterOutcome.Done));
    }

    [Fact]
    public void A_node_that_is_known_to_be_silent_delays_no_further_proposal()
    {
        MeetHalfway("k");
        PassTicks(Options.ResendTicks + Options.MaxPauseTicks);
        results.Clear();
        MeetHalfway("l");
        PassTicks(Options.ResendTicks - 1);
        Assert.Equal(2, results.Count(result => result.Outcome == RegisterOutcome.Done));
    }

    [Theory]
    [InlineData(RegisterOperationKind.Set, new long[] { 0, 10, 30, 70, 110, 150 })]
    [InlineData(RegisterOperationKind.Renew, new long[] { 0, 10, 30, 70, 150 })]
    internal void Resends_to_silent_voters_back_off_further_if_no_client_waits(RegisterOperationKind kind, long[] expected)
    {
        Step(Voters[0], new ProposerInput.Requested(new RegisterOperation(1, "k", kind, new byte[] { 1 })));
        List<long> sentAt = [];
        while (now <= 150)
        {
            if (network.RemoveAll(message => message.Sent.To == Voters[1]) > 0)
            {
                sentAt.Add(now);
            }

            Deliver(rounds: 1);
            Step(Voters[0], new ProposerInput.Tick(++now));
        }

        Assert.Equal(expected, sentAt);
    }

    [Fact]
    public void A_write_does_not_wait_for_the_backoff_of_a_renewal()
    {
        Step(Voters[0], new ProposerInput.Requested(new RegisterOperation(0, "k", RegisterOperationKind.Renew)));
        while (now <= 150)
        {
            Step(Voters[0], new ProposerInput.Tick(++now));
            network.Clear();
        }

        Step(Voters[0], new ProposerInput.Requested(new RegisterOperation(1, "k", RegisterOperationKind.Set, new byte[] { 1 })));
        PassTicks(4 * Options.ResendTicks);

        Assert.Equal(RegisterOutcome.Done, Assert.Single(results).Outcome);
    }

    [Fact]
    public void A_proposal_does_not_wait_for_a_node_whose_connection_broke()
    {
        MeetHalfway("k");
        Assert.Single(results);
        LoseThird();
        Assert.Equal(2, results.Count(result => result.Outcome == RegisterOutcome.Done));
    }

    [Fact]
    public void A_read_does_not_wait_for_a_node_whose_connection_broke()
    {
        Write(Voters[0], "k");
        Deliver(rounds: 1);
        network.RemoveAll(message => message.Sent.To == Voters[1]);
        Deliver();
        Step(Voters[1], new ProposerInput.Requested(new RegisterOperation(7, "k", RegisterOperationKind.Get)));
        Deliver();
        Assert.Empty(results);
        LoseThird();
        Assert.Contains(results, result => result.Id == 7 && result.State.Version == 1);
    }

    [Fact]
    public void Messages_end_where_a_majority_is_lost_before_it_says_that_all_registers_have_moved()
    {
        acceptors.Add(Voters[2], new Acceptor());
        Step(Voters[0], new ProposerInput.Configured(new Era(new LogIndex(5), [.. Voters, Founder("n4")])));
        Step(Voters[0], ProposerInput.MoveRequested.Instance);
        while (acceptors.Count == 3 && now < 100)
        {
            Step(Voters[0], new ProposerInput.Tick(++now));
            for (var round = 0; round < 12; round++)
            {
                if (network.Exists(message => message.Sent.Message is Settle)) acceptors.Remove(Voters[2]);
                Deliver(rounds: 1);
            }
        }

        Assert.Equal(2, acceptors.Count);
        Assert.Empty(network);
    }

    [Fact]
    public void A_write_of_a_register_that_was_deleted_ends_while_other_registers_are_written()
    {
        Write(Voters[0], "lock");
        Deliver();
        Step(Voters[0], new ProposerInput.Requested(new RegisterOperation(50, "lock", RegisterOperationKind.Delete)));
        Deliver();
        Step(Voters[0], new ProposerInput.Requested(new RegisterOperation(100, "lock", RegisterOperationKind.Set, new byte[] { 2 })));
        var delayed = network.ToList();
        network.Clear();
        for (var i = 0; i < 2 * Options.MaxHeld; i++)
        {
            Write(Voters[0], $"other {i}");
            Deliver();
        }

        network.AddRange(delayed);
        Deliver();
        PassTicks(Options.ResendTicks + Options.MaxPauseTicks);
        Assert.Equal(RegisterOutcome.Done, Assert.Single(results, result => result.Id == 100).Outcome);
    }

    [Fact]
    public void A_voter_that_misses_the_end_of_a_move_still_learns_the_versions_of_forgotten_registers()
    {
        var floor = new Floor(Ballot.Zero, 10);
        acceptors[Voters[0]].Recover(new PaxosEvent.Forgotten("gone", floor));
        var added = Founder("n4");
        acceptors.Add(added, new Acceptor());
        proposers.Add(added, new Proposer(added.Name, 1, Options, 1));
        var era = new Era(new LogIndex(5), [Voters[0], added]);
        Step(Voters[0], new ProposerInput.Configured(era));
        Step(Voters[0], ProposerInput.MoveRequested.Instance);
        while (acceptors[Voters[0]].Eras.Settled != era.Index && now < 100)
        {
            Step(Voters[0], new ProposerInput.Tick(++now));
            network.RemoveAll(message => message.Sent is { Message: Settle } && message.Sent.To == added);
            Deliver(rounds: 1);
        }

        network.Clear();
        Assert.Equal(era.Index, acceptors[Voters[0]].Eras.Settled);
        Assert.False(acceptors[added].Eras.IsSettled);
        Step(added, new ProposerInput.Configured(era));
        Write(added, "k");
        Deliver();
        Assert.True(acceptors[added].Eras.IsSettled);
        Assert.Equal(floor.Version, acceptors[added].Floor.Version);
    }

    [Fact]
    public void Registers_move_without_waiting_for_ticks()
    {
        for (var i = 0; i < 1000; i++)
        {
            Write(Voters[0], $"k{i}");
        }

        Deliver();
        Step(Voters[0], new ProposerInput.Configured(new Era(new LogIndex(5), Voters[..2])));
        Step(Voters[0], ProposerInput.MoveRequested.Instance);
        Deliver();
        Assert.True(proposers[Voters[0]].IsMoved);
    }

    [Fact]
    public void A_first_use_that_waits_for_a_dead_voter_does_not_prevent_its_removal()
    {
        UseFirstWithout(Voters[2] with { Id = 7 });
        Assert.True(proposers[Voters[0]].IsMoved);

        Step(Voters[0], new ProposerInput.Configured(new Era(new LogIndex(7), Voters[..2])));
        Write(Voters[0], "k");
        PassTicks(Options.ResendTicks);
        Assert.Equal(RegisterOutcome.Done, results[^1].Outcome);
    }

    [Fact]
    public void A_late_voter_that_knows_of_registers_prevents_removals_again()
    {
        var late = Voters[2] with { Id = 7 };
        UseFirstWithout(late);
        Assert.True(proposers[Voters[0]].IsMoved);

        var alone = new Era(new LogIndex(2), [late]);
        Step(Voters[0], new ProposerInput.Received(late, new Entered(new Eras(alone.Index, [alone]))));
        Assert.False(proposers[Voters[0]].IsMoved);
    }

    /// <summary>n1 and n2 have never heard of a register. A write fails, and then a removal is asked for.</summary>
    private void UseFirstWithout(Voter dead)
    {
        foreach (var voter in Voters[..2])
        {
            (acceptors[voter], proposers[voter]) = (new Acceptor(), new Proposer(voter.Name, 1, Options, 1));
            Step(voter, new ProposerInput.Configured(new Era(new LogIndex(5), [.. Voters[..2], dead])));
        }

        Write(Voters[0], "k");
        PassTicks(Options.TimeoutTicks + 1);
        Assert.NotEqual(RegisterOutcome.Done, Assert.Single(results).Outcome);
        Step(Voters[0], ProposerInput.MoveRequested.Instance);
        PassTicks(2 * Options.ResendTicks);
    }

    private void LoseThird()
    {
        foreach (var voter in Voters[..2]) Step(voter, new ProposerInput.VoterLost(Voters[2].Name));
        Deliver();
    }

    /// <summary>n2 promises n2's ballot before it hears of n1's lower one, and n1 the other way round.</summary>
    private void MeetHalfway(string key)
    {
        foreach (var proposer in proposers.Values)
        {
            proposer.Hear(100);
        }

        Write(Voters[1], key);
        var toFirst = network.Where(message => message.Sent.To == Voters[0]).ToList();
        network.RemoveAll(toFirst.Contains);
        Write(Voters[0], key);
        Deliver(rounds: 1);
        network.AddRange(toFirst);
        Deliver();
    }

    private void PassTicks(int ticks)
    {
        for (var i = 0; i < ticks; i++)
        {
            now++;
            foreach (var voter in Voters[..2])
            {
                Step(voter, new ProposerInput.Tick(now));
            }

            Deliver();
        }
    }

    private void Write(Voter at, string key) =>
        Step(at, new ProposerInput.Requested(new RegisterOperation(results.Count + 1, key, RegisterOperationKind.Set, new byte[] { 1 })));

    private void Step(Voter at, ProposerInput input)
    {
        var (send, ended) = proposers[at].Step(input);
        network.AddRange(send.Select(sent => (at, sent)));
        results.AddRange(ended);
    }

    private void Deliver(int rounds = int.MaxValue)
    {
        for (var round = 0; round < rounds && network.Count > 0; round++)
        {
            var messages = network.ToList();
            network.Clear();
            foreach (var (from, (to, message)) in messages.Where(message => acceptors.ContainsKey(message.Sent.To)))
            {
                foreach (var reply in acceptors[to].Step(message).SendAfterPersist)
                {
                    Step(from, new ProposerInput.Received(to, reply));
                }
            }
        }
    }

    private static Voter Founder(string name) => new(new NodeId(name), MemberInfo.FounderId(new NodeId(name)));
}
