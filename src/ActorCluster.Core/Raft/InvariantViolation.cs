namespace ActorCluster.Core.Raft;

/// <summary>
/// A safety invariant was violated. The member and everything that depends on its state must stop, because continuing could lose
/// acknowledged writes.
/// The rules, by number:
/// <list type="number">
/// <item>A member's term never decreases, and its vote in a term, once given, never changes (§5.2).</item>
/// <item>A term has at most one leader (election safety, §5.2).</item>
/// <item>A leader only appends to its own log (leader append-only, §5.3).</item>
/// <item>A committed entry is never replaced (state-machine safety, §5.4.3).</item>
/// <item>The commit index never decreases and never passes the log's end (figure 2).</item>
/// <item>A leader commits only entries of its own term by counting replicas; older entries are committed with them (§5.4.2).</item>
/// <item>A member never acknowledges an entry that the leader's log does not hold (log matching, §5.3).</item>
/// <item>A log has no gaps, and its terms never decrease (§5.3).</item>
/// <item>A candidate or leader has voted for itself in its term (§5.2).</item>
/// <item>A role acts only in the term of its member's hard state.</item>
/// <item>If the journal reports an entry of the leader's own term as persisted, the leader's log holds that entry.</item>
/// <item>A snapshot covers only committed entries, and a member compacts only entries that one of its snapshots covers (§7).</item>
/// </list>
/// </summary>
internal sealed class InvariantViolation(int rule, string what, string state) : Exception($"rule {rule} is broken: {what}. State: {state}")
{
    /// <summary>The rule's number in the list above.</summary>
    public int Rule { get; } = rule;

    /// <summary>A human-readable description of the state that violated the rule.</summary>
    public string State { get; } = state;
}
