using ActorCluster.Core;
using ActorCluster.Core.Paxos;
using ActorCluster.Core.Raft;
using ActorCluster.Machine;
using ActorCluster.Replication.Peers;
using Akka.Actor;
using Akka.Remote;

namespace ActorCluster.Registers;

/// <summary>
/// /user/registers: this node's proposer of registers, and the way to its acceptor, a child that exists once somebody has used a register.
/// Each turn ends with one envelope to each peer, or several if the values are large.
/// </summary>
internal sealed class RegistersActor : UntypedActor, IWithTimers
{
    public const string Name = "registers";

    private const string Path = "/user/" + Name;
    private const int MaxHeld = 1000;

    /// <summary>A cluster begins with its first configuration, and with no registers but those of a backup.</summary>
    private static readonly LogIndex FirstEra = new(1);

    /// <summary>The time unit of the rules.</summary>
    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<Voter, List<PaxosMessage>> _outbox = [];
    private readonly Dictionary<NodeId, (Address Address, IActorRef Ref)> _refs = [];
    private readonly List<TaskCompletionSource<bool>> _moves = [];
    private readonly Dictionary<(Voter Voter, string After), IActorRef> _listings = [];
    private readonly ITimeProvider _clock = Context.System.Scheduler;
    private readonly RegisterService _service;
    private readonly NodeView _view;
    private readonly Task _whenServing;
    private readonly PeerDirectory _peers;
    private readonly NodeFault _fault;
    private readonly Props _acceptorProps;
    private readonly Proposer _rules;
    private readonly TimeSpan _began;
    private Era? _followed;
    private IActorRef? _acceptor;
    private TimeSpan _acceptorFrom;
    private int _acceptors;
    private bool _isFlushDue;
    private long _wakesAtTick = long.MaxValue;

    public RegistersActor(
        RegisterService service, NodeView view, Task whenServing, PeerDirectory peers, NodeFault fault, Props acceptorProps, Random random)
    {
        _service = service;
        _view = view;
        _whenServing = whenServing;
        _peers = peers;
        _fault = fault;
        _acceptorProps = acceptorProps;
        _began = _clock.HighResMonotonicClock;
        var timeout = (int)(service.Timeout / Tick);
        var options = new PaxosOptions(timeout, ResendTicks: 10, MaxPauseTicks: 8, KeepDeletedTicks: timeout, SweepTicks: 200, MaxHeld);
        var start = (ulong)random.NextInt64(1, long.MaxValue);
        _rules = new Proposer(view.Name, start, options, (ulong)random.NextInt64());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>This member, as its own journal has it.</summary>
    private Voter Own => new(_view.Name, _view.MemberId);

    /// <summary>
    /// Whether the cluster has heard this node since its start. A member whose data was lost or is older is not heard: its acceptor must
    /// not answer.
    /// </summary>
    private bool IsServing => _whenServing.IsCompletedSuccessfully;

    /// <summary>If the acceptor breaks a rule of safety, the node stops.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(
        cause =>
        {
            _fault.Report($"{Sender.Path.ToStringWithoutAddress()} failed", cause);
            return Directive.Stop;
        },
        loggingEnabled: false);

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(DisassociatedEvent));

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    protected override void OnReceive(object message)
    {
        Follow();
        switch (message)
        {
            case RegisterNews.Requested requested:
                Step(new ProposerInput.Requested(requested.Operation));
                break;
            case RegisterEnvelope envelope:
                Receive(envelope);
                break;
            case AcceptorReplies replies:
                _rules.Hear(replies.HighestRound);
                Reply(replies);
                break;
            case RegisterNews.Flush:
                Flush();
                break;
            case RegisterNews.WakeUp:
                _wakesAtTick = long.MaxValue;
                Step(new ProposerInput.Tick(Now()));
                break;
            case RegisterNews.Move move:
                _moves.Add(move.Moved);
                Timers.StartSingleTimer(move.Moved, new RegisterNews.MoveLate(move.Moved), _service.Timeout);
                Step(ProposerInput.MoveRequested.Instance);
                break;
            case RegisterNews.MoveLate late:
                _moves.Remove(late.Moved);
                late.Moved.TrySetResult(false);
                break;
            case RegisterNews.Listing listing:
                _listings[(listing.Voter, listing.Request.After)] = Sender;
                Add(listing.Voter, listing.Request);
                break;
            case RegisterNews.Export:
                Acceptor()?.Forward(message);
                break;
            case RegisterNews.DeletionsFound found:
                Step(new ProposerInput.DeletionsFound(found.Keys));
                break;
            case DisassociatedEvent lost:
                Lose(lost.RemoteAddress);
                break;
            case RegisterNews.MembersChanged or LeadershipChanged:
                break;
            case Terminated:
                (_acceptor, _acceptorFrom) = (null, _clock.HighResMonotonicClock + PauseAfterFailure);
                break;
            default:
                Unhandled(message);
                break;
        }

        EndMoves();
        Sleep();
    }

    /// <summary>Takes over the members from the log. After a change the leader's node has every register accepted again.</summary>
    private void Follow()
    {
        var eras = _view.Eras;
        if (eras.Count == 0 || !IsServing)
        {
            return;
        }

        var followed = _followed?.Index ?? LogIndex.Zero;
        if (eras[^1].Index > followed)
        {
            foreach (var era in eras.Where(era => era.Index > followed))
            {
                Step(new ProposerInput.Configured(era));
            }

            _followed = eras[^1];
        }

        if (eras[^1].Index > FirstEra && !_rules.IsMoved && _view.Member.Leader == _view.Name)
        {
            Step(ProposerInput.MoveRequested.Instance);
        }
    }

    private void Receive(RegisterEnvelope envelope)
    {
        if (envelope.ClusterId != _view.ClusterId || (envelope.To.Id != 0 && envelope.To != Own) || !IsServing)
        {
            return;
        }

        _peers.Asked(envelope.From.Name, Sender);
        var work = new List<AcceptorMessage>();
        foreach (var message in envelope.Messages)
        {
            if (message is AcceptorMessage toAcceptor)
            {
                work.Add(toAcceptor);
            }
            else
            {
                Hear(envelope.From, (ProposerMessage)message);
            }
        }

        if (work.Count > 0)
        {
            Acceptor()?.Tell(new AcceptorWork(envelope.From, work), Self);
        }
    }

    /// <summary>Remoting is the first to know that a node died. Proposals that would wait for it do not.</summary>
    private void Lose(Address address)
    {
        if (_peers.PeerAt(address) is { } peer)
        {
            Step(new ProposerInput.VoterLost(peer));
            _acceptor?.Tell(new ProposerLost(peer), Self);
        }
    }

    private void Reply(AcceptorReplies replies)
    {
        foreach (var message in replies.Messages)
        {
            if (replies.To == Own)
            {
                Hear(Own, message);
            }
            else
            {
                Add(replies.To with { Id = 0 }, message);
            }
        }
    }

    private void Hear(Voter from, ProposerMessage message)
    {
        if (message is KeysListed or Entered && _listings.Remove((from, (message as KeysListed)?.After ?? ""), out var asker))
        {
            asker.Tell(message);
        }

        Step(new ProposerInput.Received(from, message));
    }

    private void Step(ProposerInput input)
    {
        if (input is not ProposerInput.Tick)
        {
            Do(_rules.Step(new ProposerInput.Tick(Now())));
        }

        Do(_rules.Step(input));
    }

    private void Do(ProposerOutput output)
    {
        foreach (var (to, message) in output.Send)
        {
            Add(to, message);
        }

        foreach (var result in output.Results)
        {
            _service.Take(result);
        }
    }

    private void Add(Voter to, PaxosMessage message)
    {
        if (!_outbox.TryGetValue(to, out var messages))
        {
            _outbox[to] = messages = [];
        }

        messages.Add(message);
        if (!_isFlushDue)
        {
            _isFlushDue = true;
            Self.Tell(new RegisterNews.Flush(), ActorRefs.NoSender);
        }
    }

    private void Flush()
    {
        _isFlushDue = false;
        foreach (var (to, messages) in _outbox)
        {
            if (to == Own)
            {
                Acceptor()?.Tell(new AcceptorWork(Own, [.. messages.Cast<AcceptorMessage>()]), Self);
            }
            else
            {
                foreach (var part in RegisterEnvelope.PartsOf(messages))
                {
                    RefOf(to.Name)?.Tell(new RegisterEnvelope(_view.ClusterId, Own, to, part), Self);
                }
            }
        }

        _outbox.Clear();
    }

    private IActorRef? RefOf(NodeId peer)
    {
        if (_peers.AddressOf(peer) is not { } address)
        {
            return null;
        }

        if (!_refs.TryGetValue(peer, out var known) || known.Address != address)
        {
            if (_peers.ActorOf(peer, Path) is not { } actor)
            {
                return null;
            }

            _refs[peer] = known = (address, actor);
        }

        return known.Ref;
    }

    /// <summary>Null for a while after a write has failed.</summary>
    private IActorRef? Acceptor()
    {
        if (_acceptor is null && _clock.HighResMonotonicClock >= _acceptorFrom)
        {
            _acceptor = Context.ActorOf(_acceptorProps, $"acceptor-{++_acceptors}");
            Context.Watch(_acceptor);
        }

        return _acceptor;
    }

    private void EndMoves()
    {
        _service.MovedTo = _rules.IsMoved ? _followed : null;
        if (_moves.Count > 0 && _rules.IsMoved)
        {
            _moves.ForEach(moved => moved.TrySetResult(true));
            _moves.ForEach(Timers.Cancel);
            _moves.Clear();
        }
    }

    private void Sleep()
    {
        // A new proposal must not wait for the end of a long sleep before the next sweep.
        if (_rules.TicksUntilDue is { } due && Math.Min(due, 200) is var ticks && Now() + ticks < _wakesAtTick)
        {
            _wakesAtTick = Now() + ticks;
            Timers.StartSingleTimer(nameof(RegisterNews.WakeUp), new RegisterNews.WakeUp(), Tick * ticks);
        }
    }

    private long Now() => (long)((_clock.HighResMonotonicClock - _began) / Tick);
}
