using Xunit;

namespace ActorCluster.MultiNode.Tests.Faults.Accounts;

public sealed class AccountHistoryTests
{
    private static readonly AccountRequest Deposit = new("d", RequestKind.Deposit, "ann", 5);
    private static readonly AccountRequest Withdrawal = new("w", RequestKind.Withdraw, "ann", 4);

    private static readonly Dictionary<char, Posting> Postings = new()
    {
        ['D'] = new("ann", nameof(Deposited), "d", 5),
        ['W'] = new("ann", nameof(Withdrawn), "w", -4),
        ['P'] = new("ann", nameof(PaidOut), "w", 0),
    };

    [Theory]
    [InlineData("Accepted", "DWP", "")]
    [InlineData("Accepted", "D", AccountHistory.Incomplete)]
    [InlineData("Accepted", "DWPP", AccountHistory.Surplus)]
    [InlineData("Accepted", "WDP", AccountHistory.Overdrawn)]
    [InlineData("Unknown", "D", "")]
    [InlineData("Unknown", "DWP", "")]
    [InlineData("Unknown", "DW", AccountHistory.Incomplete)]
    [InlineData("Refused", "D", "")]
    [InlineData("Refused", "DWP", AccountHistory.NotAccepted)]
    public void The_events_of_a_withdrawal_must_fit_its_outcome(string outcome, string events, string violation) =>
        Assert.Equal(violation, Check(new(Withdrawal, 0, new("w", Enum.Parse<RequestOutcome>(outcome))), events));

    [Theory]
    [InlineData(1, 5, "")]
    [InlineData(1, 6, AccountHistory.WrongState)]
    [InlineData(2, 5, AccountHistory.WrongState)]
    [InlineData(0, 0, AccountHistory.StaleState)]
    public void A_row_must_be_a_recent_fold(int events, int balance, string violation)
    {
        var reply = new AccountReply("q", RequestOutcome.Accepted, new(events, balance));
        Assert.Equal(violation, Check(new(new("q", RequestKind.Query, "ann"), KnownEvents: 1, reply), "D"));
    }

    private static string Check(AccountCall call, string events)
    {
        AccountCall[] calls = [new(Deposit, 0, new("d", RequestOutcome.Accepted)), call];
        var history = new AccountHistory(calls, [.. events.Select(letter => Postings[letter])]);
        return string.Concat(history.FindViolations().Select(violation => violation.Split(':')[0]));
    }
}
