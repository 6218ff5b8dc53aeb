using ActorCluster.Core.Raft;

namespace ActorCluster.Core.Paxos;

/// <summary>
/// The proposer's side of CASPaxos: reads what a majority has accepted, changes it, and has a majority accept the result. Every node has
/// one; none leads. Reads ask a majority once and write nothing, if all of it has accepted the same. Where one node writes repeatedly, each
/// acceptance promises its next ballot too, and a write takes one round trip.
/// <para>
/// A proposal that others got ahead of may have been accepted by enough all the same. The next phase 1 tells: the register remembers each
/// proposer's last write. So an operation is never done twice, and its result is unknown only if no majority answers in time.
/// </para>
/// </summary>
internal sealed class Proposer
{
    private readonly List<RegisterResult> _results = [];
    private readonly ProposerOutbox _outbox;
    private readonly Proposals _proposals;
    private readonly Deletions _deletions;
    private readonly Relocation _relocation;
    private readonly EraGate _gate;
    private readonly ProposalRunner _runner;
    private readonly ProposalRetries _retries;

    /// <param name="self">This node.</param>
    /// <param name="start">Drawn for this start of the node.</param>
    /// <param name="options">The measures.</param>
    /// <param name="seed">Draws the pauses.</param>
    public Proposer(NodeId self, ulong start, PaxosOptions options, ulong seed)
    {
        _outbox = new ProposerOutbox(options);
        _proposals = new Proposals(options.MaxHeld);
        _deletions = new Deletions(options, _outbox, Renew);
        _relocation = new Relocation(_outbox, Renew);
        _gate = new EraGate(options, _outbox, _proposals, _relocation, () => _runner!.Resume());
        _runner = new ProposalRunner((self, start), options, _outbox, _proposals, _gate, _deletions, Answer);
        _retries = new ProposalRetries(options, _outbox, _proposals, _gate, _runner, new Rng(seed), Answer);
    }

    /// <summary>After so many ticks it wants to be told the time; null: after none.</summary>
    public long? TicksUntilDue =>
        _proposals.Active > 0 || (_gate.HasMembers && _relocation.IsWanted && !_relocation.IsDone) ? 1 : _deletions.TicksUntilDue;

    /// <summary>
    /// Whether no register depends on voters of an earlier configuration: all are accepted in this node's, or there are none. Known only
    /// after <see cref="ProposerInput.MoveRequested"/>.
    /// </summary>
    public bool IsMoved => _relocation.IsDone;

    /// <summary>Somebody has used this round: the next ballot is above it. Saves a refusal.</summary>
    public void Hear(long round) => _runner.Hear(round);

    /// <summary>Takes one input.</summary>
    public ProposerOutput Step(ProposerInput input)
    {
        switch (input)
        {
            case ProposerInput.Tick tick:
                _outbox.Tick(tick.Now);
                _retries.Tick();
                _gate.Tick();
                _deletions.Sweep(_gate);
                break;
            case ProposerInput.Received received:
                Receive(received.From, received.Message);
                break;
            case ProposerInput.Requested requested:
                Request(requested.Operation);
                break;
            case ProposerInput.Configured configured:
                _gate.Configure(configured.Era);
                break;
            case ProposerInput.VoterLost lost:
                _outbox.Lose(lost.Name);
                _retries.StopWaiting();
                break;
            case ProposerInput.DeletionsFound found:
                _deletions.Find(found.Keys);
                break;
            case ProposerInput.MoveRequested:
                _relocation.Request();
                _gate.Open();
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(input), input, "an input that no proposer knows");
        }

        var output = new ProposerOutput(_outbox.Take(), _results.Count == 0 ? [] : [.. _results]);
        _results.Clear();
        return output;
    }

    private void Receive(Voter from, ProposerMessage message)
    {
        _outbox.Heard(from);
        if (message is Entered entered)
        {
            _gate.Take(from, entered);
            return;
        }

        if (message.Era != _gate.Eras.Index || !_gate.IsOpen)
        {
            return;
        }

        switch (message)
        {
            case Promise promise:
                _runner.Take(from, promise);
                break;
            case Accepted accepted:
                _runner.Take(from, accepted);
                break;
            case Refused refused:
                _retries.Take(from, refused);
                break;
            case StateRead read:
                _runner.Take(from, read);
                break;
            case KeysListed listed:
                _relocation.Take(_gate, from, listed);
                break;
        }

        if (_relocation.IsUnderWay)
        {
            _relocation.Advance(_gate);
        }
    }

    private void Request(RegisterOperation operation)
    {
        var proposal = _proposals.Add(new PendingOperation(operation, _outbox.Now));
        if (operation.Kind != RegisterOperationKind.Renew)
        {
            _retries.Hurry(proposal);
        }

        if (_gate.IsOpen)
        {
            _runner.Begin(proposal);
        }
        else
        {
            _gate.Open();
        }
    }

    private void Renew(string key) => Request(new RegisterOperation(0, key, RegisterOperationKind.Renew));

    private void Answer(string key, RegisterResult result)
    {
        if (result.Id == 0)
        {
            _relocation.Renewed(key, result);
            _deletions.Renewed(key, result);
        }
        else
        {
            _results.Add(result);
        }
    }
}
