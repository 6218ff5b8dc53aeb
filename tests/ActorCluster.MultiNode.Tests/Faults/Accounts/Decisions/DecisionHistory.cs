namespace ActorCluster.MultiNode.Tests.Faults.Accounts.Decisions;

/// <summary>
/// Looks for one order of instants that explains every result and refusal. All accounts are in one topic, so its offsets order the commits,
/// and instant n is the state after n commits. A decision with events holds just before its own commit. Any other takes the earliest
/// instant that has the states which it saw, and is not before that of a call which had ended when it began.
/// </summary>
/// <param name="calls">All decisions.</param>
/// <param name="postings">The topic's events, in their order.</param>
internal sealed class DecisionHistory(IReadOnlyCollection<DecisionCall> calls, IReadOnlyList<Posting> postings)
{
    public const string NoInstant = "an outcome was decided on states that never held together";
    public const string OutOfOrder = "an outcome holds only before that of a call which had ended";
    public const string WrongOutcome = "an outcome does not follow from the state at its instant";
    public const string NotOnce = "a decision's events are not one commit";
    public const string Stray = "a decision that was refused or has failed has events";

    private readonly List<List<Posting>> _commits = CommitsOf(postings);

    public List<string> FindViolations()
    {
        var states = StatesOf(_commits);
        List<string> violations = [];
        List<(long Ended, int Instant)> placed = [];
        foreach (var call in calls.OrderBy(call => call.Began))
        {
            var earliest = placed.Where(other => other.Ended < call.Began).Select(other => other.Instant).Append(0).Max();
            var (instantAfter, violation) = Place(call, states, earliest);
            if (violation is not null)
            {
                violations.Add($"{violation}: {call}");
            }
            else if (call.End != DecisionEnd.Unknown)
            {
                placed.Add((call.Ended, instantAfter));
            }
        }

        return violations;
    }

    private static List<List<Posting>> CommitsOf(IReadOnlyList<Posting> postings)
    {
        List<List<Posting>> commits = [];
        foreach (var posting in postings)
        {
            if (commits.Count == 0 || commits[^1][0].Command != posting.Command)
            {
                commits.Add([]);
            }

            commits[^1].Add(posting);
        }

        return commits;
    }

    private static List<Dictionary<string, AccountState>> StatesOf(List<List<Posting>> commits)
    {
        List<Dictionary<string, AccountState>> states = [[]];
        foreach (var commit in commits)
        {
            var next = states[^1].ToDictionary();
            foreach (var posting in commit)
            {
                var before = next.GetValueOrDefault(posting.Account);
                next[posting.Account] = new(before.Events + 1, before.Balance + posting.Change);
            }

            states.Add(next);
        }

        return states;
    }

    private (int InstantAfter, string? Violation) Place(DecisionCall call, List<Dictionary<string, AccountState>> states, int earliest)
    {
        var own = Enumerable.Range(0, _commits.Count).Where(index => _commits[index][0].Command == call.Plan.Id).ToList();
        if (own.Count > 1 || (own.Count == 1 && call.End is DecisionEnd.Refused or DecisionEnd.Failed))
        {
            return (earliest, own.Count > 1 ? NotOnce : Stray);
        }

        if (own.Count == 0 && call.End is DecisionEnd.Unknown or DecisionEnd.Failed)
        {
            return (earliest, null);
        }

        var fitting = (own.Count == 1 ? own : Enumerable.Range(0, states.Count))
            .Where(instant => call.Seen.All(seen => states[instant].GetValueOrDefault(seen.Key) == seen.Value)).ToList();
        if (fitting.Count == 0 || fitting[^1] < earliest)
        {
            return (earliest, fitting.Count == 0 ? NoInstant : OutOfOrder);
        }

        // A refusal that has stopped early did not depend on the later accounts, so any fitting instant gives it.
        var chosen = fitting.First(instant => instant >= earliest);
        var expected = call.Plan.EffectsOn(account => states[chosen].GetValueOrDefault(account));
        var isWhole = call.End != DecisionEnd.Done || call.Seen.Count == call.Plan.Steps.Length;
        var follows = call.End == DecisionEnd.Refused ? expected is null : expected?.SequenceEqual(own.Count == 1 ? _commits[chosen] : []);
        return (chosen + own.Count, isWhole && follows == true ? null : WrongOutcome);
    }
}
