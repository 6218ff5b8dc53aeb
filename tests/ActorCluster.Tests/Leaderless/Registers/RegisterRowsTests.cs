using ActorCluster.Core;
using ActorCluster.Core.Paxos;
using ActorCluster.Core.Raft;
using ActorCluster.Registers;
using Xunit;

namespace ActorCluster.Tests.Registers;

public sealed class RegisterRowsTests
{
    private static readonly Era Era = new(new LogIndex(1), [new Voter(new NodeId("n1"), 1)]);

    [Fact]
    public void The_journal_stays_bounded_and_says_all_that_was_written()
    {
        var (rows, journal, acceptor, random) = (new RegisterRows(minBytes: 10_000), new SortedDictionary<long, IReadOnlyList<PaxosEvent>>(), new Acceptor(), new Random(1));
        long written = 0;
        var most = 0;
        Write(new Enter(new Eras(Era.Index, [Era])));
        for (var round = 1; round <= 5000; round++)
        {
            var (key, ballot) = ($"k{random.Next(20)}", new Ballot(round, new NodeId("n1"), 1));
            var state = new RegisterState(round, random.Next(10) == 0 ? default(ReadOnlyMemory<byte>?) : new byte[50], [ballot], Ballot.Zero);
            Write(random.Next(3) == 0 ? new Prepare(Era.Index, key, ballot) : new Accept(Era.Index, key, ballot, state, Ballot.Zero));
            most = Math.Max(most, journal.Count);
        }

        Assert.InRange(most, 10, 500);
        var recovered = new Acceptor();
        foreach (var journalEvent in journal.Values.SelectMany(events => events)) recovered.Recover(journalEvent);
        for (var key = 0; key < 20; key++) Assert.Equal(Last(acceptor, key), Last(recovered, key));

        void Write(AcceptorMessage message)
        {
            List<PaxosEvent> events = [.. acceptor.Step(message).Persist];
            if (events.Count == 0) return;
            var through = 0L;
            if (rows.IsDue)
            {
                (through, var keys) = rows.TakeOldest();
                events.AddRange(acceptor.Rewrite(keys));
            }

            journal.Add(++written, events);
            rows.Written(written, events);
            foreach (var gone in journal.Keys.Where(number => number <= through).ToList()) journal.Remove(gone);
        }
    }

    [Fact]
    public void Promises_for_registers_that_never_exist_are_forgotten()
    {
        var (rows, acceptor) = (new RegisterRows(minBytes: 10_000), new Acceptor());
        acceptor.Step(new Enter(new Eras(Era.Index, [Era])));
        var most = 0;
        for (var round = 1; round <= 5000; round++)
        {
            List<PaxosEvent> events = [.. acceptor.Step(new Prepare(Era.Index, $"k{round}", new Ballot(round, new("n1"), 1))).Persist];
            rows.Written(round, [.. events, .. rows.IsDue ? acceptor.Rewrite(rows.TakeOldest().Keys) : []]);
            most = Math.Max(most, acceptor.Count);
        }

        Assert.InRange(most, 10, 500);
    }

    /// <summary>What is accepted, and the lowest ballot that is still taken.</summary>
    private static (Ballot?, long?, Ballot) Last(Acceptor acceptor, int key)
    {
        var last = Assert.IsType<StateRead>(acceptor.Step(new ReadState(Era.Index, $"k{key}", 1)).SendAfterPersist[0]).Last;
        var refused = Assert.IsType<Refused>(acceptor.Step(new Prepare(Era.Index, $"k{key}", new Ballot(1, new NodeId("n0"), 1))).SendAfterPersist[0]);
        return (last?.Ballot, last?.State.Version, refused.Promised);
    }
}
