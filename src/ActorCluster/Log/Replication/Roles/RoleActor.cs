using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Raft.Log;
using ActorCluster.Replication.Peers;
using ActorCluster.Replication.Persistence;
using ActorCluster.Snapshots;
using Akka.Actor;
using Akka.Event;

namespace ActorCluster.Replication.Roles;

/// <summary>
/// /user/raft/role: plays one role of the member. It gives each input to the rules, and <see cref="RuleRunner"/> performs their output.
/// A change of role is a restart of this actor. For example, when a candidate gets the vote that makes a majority:
/// <code>
/// CandidateActor   gives the vote to the rules, whose step returns a Leader
/// RuleRunner       performs that step's output, and keeps the Leader; it outlives each role's actor
/// CandidateActor   ends the message, sees that the role is no longer its own, and throws RoleEndedException
/// MemberActor      is the supervisor, and restarts its child for that exception, which is no failure
/// PropsOf          creates the actor for the rules' current role: a LeaderActor
/// LeaderActor      takes the next message from the same mailbox
/// </code>
/// Address and mailbox stay, so no message is lost between two roles. The old role's timers and fields end with its actor.
/// </summary>
internal abstract class RoleActor : UntypedActor, IWithTimers
{
    private readonly Role? _played;
    private readonly TickCounter? _ticks;
    private Input.Clock? _shown;
    private bool _isWokenForRequests;
    private bool _hasAskedForWakeUp;

    protected RoleActor(RoleParts parts, RuleRunner rules)
    {
        (Parts, Rules, _played) = (parts, rules, rules.Role);
        rules.Outbox.Role = Self;
        rules.Outbox.Tick = parts.Settings.Raft.Tick;
        rules.Outbox.TimeToTell = () => (_played is Leader ? rules.Clock.AgreedUnixMs : null) ?? rules.Clock.MachineUnixMs;
        if (_played is not null)
        {
            rules.Outbox.Identity = _played.Identity;
            var raft = parts.Settings.Raft;
            var length = new TickLength(raft.Tick, LongestNap: Math.Max(1, raft.ElectionTimeoutTicksMin / 2));
            _ticks = new TickCounter(length, parts.Scheduler, parts.View.Staleness!.Origin);
        }
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected RoleParts Parts { get; }

    protected RuleRunner Rules { get; }

    /// <summary>Creates the actor for the current role, at each restart.</summary>
    public static Props PropsOf(RoleParts parts)
    {
        var rules = new RuleRunner(parts);
        return ActorProps.Of<RoleActor>(() => rules.Role switch
        {
            null => new RecoveringActor(parts, rules),
            Follower => new FollowerActor(parts, rules),
            Candidate => new CandidateActor(parts, rules),
            Leader => new LeaderActor(parts, rules),
            var role => throw new InvalidOperationException($"{role.GetType()} has no actor"),
        });
    }

    /// <summary>Whether clients' commands are waiting and can be submitted now. They wait until there is a leader.</summary>
    protected virtual bool MaySubmitCommands => false;

    /// <summary>A node has one clock, which follows the default log.</summary>
    private bool SetsClock => Parts.Settings.Replica is null;

    /// <summary>Whether a step has changed the role.</summary>
    private bool IsOver => !ReferenceEquals(Rules.Role, _played);

    protected override void PreStart() => AfterMessage();

    protected override void OnReceive(object message)
    {
        CountTicks();
        Handle(message);
        AfterMessage();
    }

    protected virtual void Handle(object message)
    {
        switch (message)
        {
            case PeerEnvelope envelope:
                Receive(envelope);
                break;
            case RoleMessage.Persisted persisted:
                Rules.Persisted(persisted.AppendId);
                break;
            case RoleMessage.Flush:
                Rules.Outbox.Flush();
                break;
            case RoleMessage.RequestsWait:
                _isWokenForRequests = true;
                break;
            case WakeUp:
                _ticks?.Woke();
                break;
            case Input input:
                Rules.Take(input);
                break;
            case SnapshotMessage snapshot:
                Rules.Take(snapshot);
                break;
            case RoleMessage.ReadCommitted(var after, var through):
                Sender.Tell(new RoleMessage.Committed(
                    through <= after ? []
                    : Rules.Role is { } role && role.Log.Base.Index <= after && through <= role.Committed
                        ? role.Log.Slice(after.Next, through)
                        : null));
                break;
            case RoleMessage.ReadAfter(var after):
                Rules.ReadPage(after, Sender);
                break;
            case PageResult { Request.OfLeader: { } request } result:
                Rules.Take(new Input.PageRead(request, result.Page));
                break;
            case RoleMessage.ReadOffer(var wanted):
                Sender.Tell(Rules.Role is null ? Akka.Done.Instance : LogOffer.Of(Rules.Role.Log, wanted));
                break;
            case RoleMessage.ShortenTail request:
                Rules.Tail.Add(request);
                break;
            case RoleMessage.Suspend:
                Rules.Suspend();
                break;
            case Core.Raft.Envelope or SnapshotReader.Unusable:
                // These belong to a snapshot that this member no longer sends.
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    /// <summary>Appends clients' commands, or forwards them to the leader. Called only if some can be submitted.</summary>
    protected virtual void SubmitCommands() => throw new InvalidOperationException("there is no leader to hand commands to");

    /// <summary>Takes commands that another node has forwarded. Only the leader of their term accepts them.</summary>
    protected virtual void Take(NodeId from, ForwardedCommands forwarded) =>
        Rules.Outbox.Refuse(
            from, new RefusedCommands(forwarded.Term, [.. forwarded.Commands.Select(command => command.Number)], IsOverLimit: false));

    private void Receive(PeerEnvelope envelope)
    {
        if (envelope.To != Parts.Settings.Name)
        {
            // The envelope is for an earlier member at this address.
            return;
        }

        if (envelope.Identity.ClusterId != Parts.View.ClusterId && Rules.OtherCluster.Hear(envelope, Sender.Path.Address) is { } warning)
        {
            LogScope.LoggerOf(Context).Warning(warning);
        }

        Parts.Peers.Asked(envelope.From, Sender);
        Rules.Outbox.Heard(envelope.From);
        for (var i = 0; i < envelope.Messages.Count; i++)
        {
            var message = Rules.Chunks.Admit(envelope.Messages[i]);
            Rules.Take(new Input.Received(envelope.From, InOwnTicks(message, envelope.Tick), envelope.Identity));
        }

        if (envelope.Identity.ClusterId == Parts.View.ClusterId)
        {
            var isLeader = envelope.From == Rules.Role?.KnownLeader;
            var provesLeadership = isLeader && envelope.Messages is [var first and (AppendRequest or SnapshotChunk), ..]
                && first.Term == Rules.Role!.Term;
            Parts.Peers.Heard(envelope.From, provesLeadership ? null : envelope.Identity.MemberId, Sender);
            HearTime(envelope, provesLeadership);
        }

        if (envelope.Commands is { } commands)
        {
            Take(envelope.From, commands);
        }

        if (envelope.Refused is { } refused)
        {
            Parts.Requests.Refused(refused);
        }

        if (envelope.Receipt is { } receipt)
        {
            Rules.Outbox.TakeReceipt(envelope.From, receipt);
        }

        if (envelope.Piece is { } piece && Join(envelope.From, piece) is { } whole)
        {
            Receive(whole with { UnixMs = envelope.UnixMs, Tick = envelope.Tick });
        }
    }

    private PeerEnvelope? Join(NodeId from, EnvelopePiece piece)
    {
        if (PieceWindow.NeedsReceipt(piece))
        {
            Rules.Outbox.SendReceipt(from, piece.Number);
        }

        try
        {
            return Rules.Pieces.Add(from, piece);
        }
        catch (FormatException cause)
        {
            LogScope.LoggerOf(Context).Warning("A message from {0} cannot be read, and is dropped: {1}", from, cause.Message);
            return null;
        }
    }

    private void HearTime(PeerEnvelope envelope, bool isFromLeader)
    {
        if (!SetsClock)
        {
            return;
        }

        Rules.Clock.Hear(envelope.From, envelope.UnixMs);
        if (isFromLeader)
        {
            // Not with other messages: a leader that has stepped down tells its machine's time.
            Rules.Clock.Follow(envelope.From);
        }
    }

    /// <summary>Leases and ages are counts of ticks. Those of a leader whose ticks have another length are left out.</summary>
    private RaftMessage InOwnTicks(RaftMessage message, TimeSpan? tick) =>
        tick is not null && tick != Parts.Settings.Raft.Tick && message is AppendRequest append
            ? append with { Stamps = new RequestStamps(append.Stamps.SentAt, LeaseTicks: 0, Echo: Stamp.None, AgeTicks: 0) }
            : message;

    private void CountTicks()
    {
        if (_ticks is null)
        {
            return;
        }

        var shown = Parts.View.Staleness!.Look();
        for (var passed = _ticks.TakePassed(shown.Now); passed > 0 && !IsOver; passed--)
        {
            Rules.Take(Input.Tick.Instance);
        }

        if (!IsOver && shown != _shown)
        {
            _shown = shown;
            Rules.Take(shown);
            if (_played is Leader && SetsClock)
            {
                var others = _played.Log.Configuration.Voters.Where(voter => voter != Parts.Settings.Name);
                Rules.Clock.Lead(others, Parts.View.Machine.UnixMs);
            }
        }
    }

    /// <summary>
    /// Handles clients' requests and sends the outbox. Then it ends if the role has changed, or sleeps until the next tick that matters.
    /// </summary>
    private void AfterMessage()
    {
        if (_played is null || IsOver)
        {
            EndIfOver();
            FlushOutbox();
            return;
        }

        var wasWokenForRequests = _isWokenForRequests;
        if (_isWokenForRequests)
        {
            _isWokenForRequests = false;
            _hasAskedForWakeUp = false;
            TakeRequests();
            EndIfOver();
        }

        if (!_hasAskedForWakeUp && MayTakeRequests())
        {
            _hasAskedForWakeUp = true;
            Parts.Requests.WakeRole();
        }

        // If a wake-up for requests follows, a commit index shares an envelope with the next batch, and a reply with the next commands.
        if (wasWokenForRequests || !_hasAskedForWakeUp)
        {
            FlushOutbox();
        }

        if (_ticks!.NextNap(_played.TicksUntilDue) is { } nap)
        {
            Timers.StartSingleTimer(WakeUp.Instance, WakeUp.Instance, nap);
        }
    }

    private void FlushOutbox() => Rules.Outbox.FlushSoon(isMailboxEmpty: !((ActorCell)Context).HasMessages);

    /// <summary>
    /// Requests wait for a message of their own, behind the work that the process has queued. So a busy node has larger batches.
    /// </summary>
    private bool MayTakeRequests() =>
        Parts.Requests.Reads.HasAny() || (_played!.KnownLeader is not null && (Rules.Reads.MayAsk || MaySubmitCommands));

    private void TakeRequests()
    {
        Rules.Reads.TakeNew();

        // The process may have stood still since this message arrived. A lease must be judged by a time after the reads came.
        CountTicks();
        if (IsOver || _played!.KnownLeader is null)
        {
            return;
        }

        foreach (var asked in Rules.Reads.Ask())
        {
            Rules.Take(asked);
        }

        if (!IsOver && MaySubmitCommands)
        {
            SubmitCommands();
        }
    }

    private void EndIfOver()
    {
        if (IsOver)
        {
            if (_played is Leader)
            {
                // Its last appends must still carry the cluster's time.
                Rules.Outbox.Drain();
            }

            throw new RoleEndedException();
        }
    }

    private sealed record WakeUp : INoSerializationVerificationNeeded
    {
        public static readonly WakeUp Instance = new();
    }
}

/// <summary>A role has ended, and its actor is to be restarted as that of the next one. Nothing has failed.</summary>
internal sealed class RoleEndedException() : Exception("the role has ended");
