namespace ActorCluster.MultiNode.Tests.Faults.Accounts;

internal readonly record struct Posting(string Account, string Type, string Command, int Change)
{
    public override string ToString() => $"{Type} {Change} in {Account}";
}

/// <param name="Request">What a caller has asked.</param>
/// <param name="KnownEvents">The most events of that account that any caller had seen before.</param>
/// <param name="Reply">The reply to the last attempt.</param>
internal sealed record AccountCall(AccountRequest Request, int KnownEvents, AccountReply Reply);

/// <summary>Compares what the callers were told with what the streams hold. It folds the events itself.</summary>
/// <param name="calls">All requests.</param>
/// <param name="postings">All events after the last handler and workflow, each stream's in order.</param>
internal sealed class AccountHistory(IReadOnlyCollection<AccountCall> calls, IReadOnlyCollection<Posting> postings)
{
    public const string Incomplete = "a command lacks an effect";
    public const string Surplus = "a command has an effect too many";
    public const string NotAccepted = "a command that was not accepted has an effect";
    public const string Overdrawn = "an account is overdrawn";
    public const string WrongState = "a state or row is not the fold of its events";
    public const string StaleState = "a state or row lacks an earlier write";

    private readonly ILookup<string, int> _changes = postings.ToLookup(posting => posting.Account, posting => posting.Change);

    public List<string> FindViolations() => [.. CheckEffects(), .. CheckBalances(), .. CheckStates()];

    private static List<Posting> EffectsOf(AccountRequest request)
    {
        var (id, kind, account, amount, to) = request;
        return kind switch
        {
            RequestKind.Deposit => [new(account, nameof(Deposited), id, amount)],
            RequestKind.Withdraw when AccountApplication.BankAccepts(amount) =>
                [new(account, nameof(Withdrawn), id, -amount), new(account, nameof(PaidOut), id, 0)],
            RequestKind.Withdraw => [new(account, nameof(Withdrawn), id, -amount), new(account, nameof(Refunded), id, amount)],
            RequestKind.Transfer =>
                [new(account, nameof(Sent), id, -amount), new(to, nameof(Received), id, amount), new(to, nameof(Rewarded), id, 1)],
            _ => [],
        };
    }

    /// <summary>A command with an unknown outcome has all its effects, or none.</summary>
    private IEnumerable<string> CheckEffects()
    {
        var stored = postings.ToLookup(posting => posting.Command);
        var done = calls.Where(call => call.Reply.Outcome == RequestOutcome.Accepted
            || (call.Reply.Outcome == RequestOutcome.Unknown && stored.Contains(call.Request.Id))).Select(call => call.Request).ToList();
        foreach (var request in done)
        {
            var expected = EffectsOf(request);
            var found = stored[request.Id].ToList();
            var isWhole = expected.TrueForAll(found.Contains);
            if (!isWhole || found.Count > expected.Count)
            {
                yield return $"{(isWhole ? Surplus : Incomplete)}: {request} has [{string.Join(", ", found)}]";
            }
        }

        foreach (var stray in stored.ExceptBy(done.Select(request => request.Id), command => command.Key))
        {
            yield return $"{NotAccepted}: {stray.Key} has [{string.Join(", ", stray)}]";
        }
    }

    private IEnumerable<string> CheckBalances() =>
        from stream in _changes
        from events in Enumerable.Range(1, stream.Count())
        let fold = FoldOf(stream.Key, events)
        where fold.Balance < 0
        select $"{Overdrawn}: {stream.Key} has {fold}";

    /// <summary>This covers refusals too: one that was decided on an old or unconfirmed state is wrong.</summary>
    private IEnumerable<string> CheckStates()
    {
        foreach (var (request, knownEvents, reply) in calls)
        {
            if (reply.Seen is not { } seen)
            {
                continue;
            }

            var fold = FoldOf(request.Account, seen.Events);
            if (seen != fold)
            {
                yield return $"{WrongState}: {request} saw {seen}, but the stream has {fold}";
            }

            if (seen.Events < knownEvents)
            {
                yield return $"{StaleState}: {request} saw {seen} after a caller had seen {knownEvents} events";
            }
        }
    }

    private AccountState FoldOf(string account, int events)
    {
        var first = _changes[account].Take(events).ToList();
        return new(first.Count, first.Sum());
    }
}
