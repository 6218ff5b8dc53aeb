using ActorCluster.Core;
using ActorCluster.Core.Raft;

namespace ActorCluster.Replication.Requests;

/// <summary>A request at this node to change the members.</summary>
/// <param name="change">The requested change.</param>
internal sealed class ChangeRequest(ConfigurationChange change)
{
    private readonly TaskCompletionSource<MembershipAnswer> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ConfigurationChange Change => change;

    public Task<MembershipAnswer> Task => _answer.Task;

    public void Complete(MembershipAnswer answer) => _answer.TrySetResult(answer);

    /// <summary>Answers the request because this node is stopping; the answer includes the reason.</summary>
    public void Stop(string reason) => Complete(new MembershipAnswer(
        ChangeOutcome.Unknown,
        null,
        $"{reason}; the change of the members may yet happen: look at them before repeating it",
        Configuration.None));
}

/// <summary>
/// Tracks membership changes until their outcome is known: this node's own, which go to the leader, and at the leader also those of other
/// nodes. A request that was not started, and may soon be possible, is sent again.
/// </summary>
/// <param name="self">This node.</param>
/// <param name="ids">IDs for the requests.</param>
/// <param name="patience">How long a request waits.</param>
internal sealed class PendingMembershipChanges(NodeId self, RequestIds ids, TimeSpan patience)
{
    private readonly Dictionary<long, Pending> _asked = [];
    private readonly List<Pending> _waiting = [];

    /// <summary>Whether no request waits.</summary>
    public bool IsEmpty => _asked.Count == 0 && _waiting.Count == 0;

    /// <summary>Accepts a request made at this node.</summary>
    public void Take(ChangeRequest request, TimeSpan now) => _waiting.Add(new Pending(request, null, now + patience));

    /// <summary>Accepts a request that another node has forwarded to this leader.</summary>
    public Input.ConfigurationProposed Take(ConfigurationRequest forwarded, TimeSpan now) =>
        Ask(new Pending(new ChangeRequest(forwarded.Change), forwarded, now + patience), self);

    /// <summary>Turns the waiting requests into inputs for this node's role.</summary>
    public IReadOnlyList<Input.ConfigurationProposed> Propose() => [.. TakeWaiting().Select(pending => Ask(pending, self))];

    /// <summary>Turns the waiting requests into messages for the leader at another node.</summary>
    public IReadOnlyList<ConfigurationRequest> Forward(NodeId leader) =>
        [.. TakeWaiting().Select(pending => new ConfigurationRequest(self, Ask(pending, leader).RequestId, pending.Request.Change))];

    /// <summary>Handles a decision of this node's role. Returns the reply if another node has asked; otherwise null.</summary>
    public (NodeId To, ConfigurationReply Reply)? Decided(ChangeDecision decision, Configuration configuration)
    {
        if (!_asked.Remove(decision.RequestId, out var pending))
        {
            return null;
        }

        var answer = new MembershipAnswer(decision.Outcome, decision.Refusal, decision.Text, configuration);
        if (pending.Forwarded is { } forwarded)
        {
            return (forwarded.From, new ConfigurationReply(self, forwarded.Id, answer));
        }

        Answer(pending, answer);
        return null;
    }

    /// <summary>The leader at another node has answered.</summary>
    public void Answered(ConfigurationReply reply)
    {
        if (_asked.TryGetValue(reply.Id, out var pending) && pending.AskedOf == reply.From)
        {
            _asked.Remove(reply.Id);
            Answer(pending, reply.Answer);
        }
    }

    /// <summary>Ends the requests sent to a member that will not answer: it is lost, or it is this node and its role has ended.</summary>
    public void Lost(NodeId asked, Configuration configuration) =>
        GiveUp(pending => pending.AskedOf == asked, configuration, $"{asked}, which led, was lost before it said how the change ended");

    /// <summary>Answers the requests that have timed out.</summary>
    public void Sweep(TimeSpan now, Configuration configuration)
    {
        foreach (var pending in _waiting.Where(pending => HasWaitedEnough(pending, now)))
        {
            pending.Request.Complete(pending.Refused ?? new MembershipAnswer(
                ChangeOutcome.NotLeader,
                null,
                $"no leader was known for {patience.TotalSeconds:0.###} s: nothing was begun; "
                + "repeat it once a majority of the members runs",
                configuration));
        }

        _waiting.RemoveAll(pending => HasWaitedEnough(pending, now));
        GiveUp(pending => pending.Deadline <= now, configuration, $"the change was not over after {patience.TotalSeconds:0.###} s");
    }

    /// <summary>Whether the change was not started and may soon be possible, so that the request waits for another try.</summary>
    private static bool IsForNow(MembershipAnswer answer) => answer.Outcome == ChangeOutcome.NotLeader
        || answer.Refusal is ChangeRefusal.AnotherUnderWay or ChangeRefusal.TermNotOpen or ChangeRefusal.HandingOver
            or ChangeRefusal.QuorumAtRisk;

    /// <summary>
    /// A request refused for a quorum at risk waits half as long: a member may be silent only briefly, but a lasting refusal must arrive
    /// before etcdctl times out.
    /// </summary>
    private bool HasWaitedEnough(Pending pending, TimeSpan now) =>
        pending.Deadline <= (pending.Refused?.Refusal == ChangeRefusal.QuorumAtRisk ? now + (patience / 2) : now);

    private Input.ConfigurationProposed Ask(Pending pending, NodeId of)
    {
        var id = ids.Take(1);
        _asked[id] = pending with { AskedOf = of };
        return new Input.ConfigurationProposed(id, pending.Request.Change);
    }

    private void Answer(Pending pending, MembershipAnswer answer)
    {
        if (IsForNow(answer))
        {
            _waiting.Add(pending with { Refused = answer.Outcome == ChangeOutcome.Refused ? answer : pending.Refused });
        }
        else
        {
            pending.Request.Complete(answer);
        }
    }

    private void GiveUp(Func<Pending, bool> isLost, Configuration configuration, string what)
    {
        foreach (var (id, pending) in _asked.Where(one => isLost(one.Value)).ToList())
        {
            _asked.Remove(id);
            var text = $"{what}: it may yet happen; look at the members before repeating it";
            pending.Request.Complete(new MembershipAnswer(ChangeOutcome.Unknown, null, text, configuration));
        }
    }

    private List<Pending> TakeWaiting()
    {
        var taken = _waiting.ToList();
        _waiting.Clear();
        return taken;
    }

    /// <param name="Request">The request.</param>
    /// <param name="Forwarded">The other node's message, if it comes from one.</param>
    /// <param name="Deadline">When the request times out.</param>
    /// <param name="AskedOf">The member that decides.</param>
    /// <param name="Refused">Why it was refused last time.</param>
    private sealed record Pending(
        ChangeRequest Request, ConfigurationRequest? Forwarded, TimeSpan Deadline, NodeId? AskedOf = null,
        MembershipAnswer? Refused = null);
}
