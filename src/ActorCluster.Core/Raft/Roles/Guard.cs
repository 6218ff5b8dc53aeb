namespace ActorCluster.Core.Raft.Roles;

/// <summary>Invariant checks that several types share. The rule numbers are those of <see cref="InvariantViolation"/>.</summary>
internal static class Guard
{
    /// <summary>Rule 1: the term never decreases, and a vote never changes within its term.</summary>
    public static void HardState(HardState before, HardState after, Func<string> state)
    {
        if (after.Term < before.Term)
        {
            throw new InvariantViolation(1, $"the term goes back from {before.Term} to {after.Term}", state());
        }

        if (after.Term == before.Term && before.VotedFor is { } vote && after.VotedFor != vote)
        {
            throw new InvariantViolation(
                1, $"the vote in term {after.Term} changes from {vote} to {after.VotedFor?.Name ?? "none"}", state());
        }
    }
}
