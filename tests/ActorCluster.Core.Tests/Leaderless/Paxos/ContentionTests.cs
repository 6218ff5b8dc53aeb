using ActorCluster.Core.Paxos;
using ActorCluster.Core.Raft;
using Xunit;
using Xunit.Abstractions;

namespace ActorCluster.Core.Tests.Paxos;

/// <summary>
/// How long clients wait that all write one register, at three nodes. Time is in microseconds: messages take some hundred, a flush takes some thousand, and
/// what comes during a flush is written with the next.
/// </summary>
public sealed class ContentionTests(ITestOutputHelper output)
{
    private const int Clients = 64;
    private const int TickMicroseconds = 10_000;
    private const int Patience = 3;
    private static readonly PaxosOptions Options = new(TimeoutTicks: 500, ResendTicks: 10, MaxPauseTicks: 8, KeepDeletedTicks: 500, SweepTicks: 200, MaxHeld: 1000);
    private static readonly Voter[] Voters = [.. new[] { "n1", "n2", "n3" }.Select(name => new Voter(new NodeId(name), MemberInfo.FounderId(new NodeId(name))))];

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(3, true)]
    [InlineData(4, true)]
    public void Nobody_waits_for_long_where_many_write_one_register(ulong seed, bool compares)
    {
        var took = new Cluster(seed, compares).Run(seconds: 20);
        took.Sort();
        output.WriteLine($"{took.Count} writes, p50 {took[took.Count / 2] / 1000.0} ms, p99 {took[took.Count * 99 / 100] / 1000.0} ms, longest {took[^1] / 1000.0} ms");
        Assert.True(took[took.Count * 99 / 100] < 50_000);
    }

    private sealed class Cluster
    {
        private readonly PriorityQueue<Action, (long At, long Order)> events = new();
        private readonly Dictionary<Voter, Node> nodes;
        private readonly Rng rng;
        private readonly bool compares;
        private readonly List<long> took = [];
        private long now;
        private long order;

        /// <param name="seed">Draws how long everything takes.</param>
        /// <param name="compares">Whether clients write only if the register still has the version that they saw last.</param>
        public Cluster(ulong seed, bool compares)
        {
            (rng, this.compares) = (new Rng(seed), compares);
            nodes = Voters.ToDictionary(voter => voter, voter => new Node(this, voter, rng.Next()));
        }

        public List<long> Run(int seconds)
        {
            for (var client = 0; client < Clients; client++) Write(client, nodes[Voters[client % Voters.Length]], 0);
            while (now < seconds * 1_000_000L && events.TryDequeue(out var happen, out var when))
            {
                now = when.At;
                happen();
            }

            return took;
        }

        public void After(int least, int most, Action happen) => events.Enqueue(happen, (now + rng.Between(least, most), ++order));

        public long Tick => now / TickMicroseconds;

        public void Send(Voter from, Voter to, PaxosMessage message) => After(from == to ? 20 : 300, from == to ? 50 : 900, () => nodes[to].Receive(from, message));

        /// <summary>A client writes again once it is answered.</summary>
        private void Write(int client, Node node, long version)
        {
            var began = now;
            After(100, 1000, () => node.Write(client, compares ? version : null, result => After(100, 1000, () =>
            {
                took.Add(now - began);
                Write(client, node, result.State.Version);
            })));
        }
    }

    private sealed class Node
    {
        private readonly Cluster cluster;
        private readonly Voter self;
        private readonly Acceptor acceptor = new();
        private readonly AcceptorTurns turns;
        private readonly Proposer proposer;
        private readonly Dictionary<long, Action<RegisterResult>> answers = [];
        private readonly List<(Voter To, ProposerMessage Message)> replies = [];
        private bool isFlushing;
        private long operations;

        public Node(Cluster cluster, Voter self, ulong seed)
        {
            (this.cluster, this.self, proposer) = (cluster, self, new Proposer(self.Name, 1, Options, seed));
            turns = new AcceptorTurns(acceptor.Step, Patience);
            Step(new ProposerInput.Configured(new Era(new LogIndex(1), Voters)));
            Wake();
        }

        public void Write(int client, long? expected, Action<RegisterResult> answered)
        {
            answers[++operations] = answered;
            Step(new ProposerInput.Requested(new RegisterOperation(operations, "k", RegisterOperationKind.Set, new[] { (byte)client }, expected)));
        }

        public void Receive(Voter from, PaxosMessage message)
        {
            if (message is ProposerMessage toProposer)
            {
                Step(new ProposerInput.Received(from, toProposer));
                return;
            }

            Reply(turns.Step(from, (AcceptorMessage)message));
        }

        private void Reply(IReadOnlyList<AcceptorAnswer> answers)
        {
            foreach (var (to, output) in answers) replies.AddRange(output.SendAfterPersist.Select(message => (to, message)));
            if (!isFlushing && answers.Count > 0) Flush(answers.Any(answer => answer.Output.Persist.Count > 0));
        }

        private void Flush(bool writes)
        {
            var flushed = replies.ToList();
            replies.Clear();
            isFlushing = writes;
            if (!writes) Flushed();
            else cluster.After(1500, 4000, Flushed);

            void Flushed()
            {
                isFlushing = false;
                foreach (var (to, message) in flushed) cluster.Send(self, to, message);
                if (replies.Count > 0) Flush(writes: true);
            }
        }

        private void Wake()
        {
            Step(new ProposerInput.Tick(cluster.Tick));
            Reply(turns.Tick(cluster.Tick));
            cluster.After(TickMicroseconds, TickMicroseconds, Wake);
        }

        private void Step(ProposerInput input)
        {
            proposer.Hear(turns.HighestRound);
            if (input is not ProposerInput.Tick) Step(new ProposerInput.Tick(cluster.Tick));
            var (send, results) = proposer.Step(input);
            foreach (var (to, message) in send) cluster.Send(self, to, message);
            foreach (var result in results)
            {
                Assert.True(result.Outcome is RegisterOutcome.Done or RegisterOutcome.NotExpected, $"{result.Outcome}");
                answers.Remove(result.Id, out var answer);
                answer!(result);
            }
        }
    }
}
