namespace ActorCluster.MultiNode.Tests.Faults.Accounts;

internal enum RequestKind
{
    Deposit,

    /// <summary>A handler then starts a workflow, which pays the amount out or refunds it.</summary>
    Withdraw,

    /// <summary>One commit changes two streams. A handler then appends a reward of 1 to the second.</summary>
    Transfer,

    Load,

    /// <summary>Waits for the table, and reads the row.</summary>
    Query,
}

internal enum RequestOutcome
{
    Accepted,
    Refused,
    Unknown,

    /// <summary>The application got an exception that no fault explains.</summary>
    Crashed,
}

internal sealed record AccountRequest(string Id, RequestKind Kind, string Account, int Amount = 0, string To = "")
{
    /// <summary>If false, an update has no request ID, and the caller gives up after an unknown outcome.</summary>
    public bool IsRepeatable { get; init; } = true;

    public bool UsesMutableClass { get; init; }
}

/// <param name="Id">The request's.</param>
/// <param name="Outcome">What the caller is told.</param>
/// <param name="Seen">The state that an update or a read has returned, or on which a transfer or a refusal was decided.</param>
/// <param name="Error">Why there is no such state.</param>
internal sealed record AccountReply(string Id, RequestOutcome Outcome, AccountState? Seen = null, string? Error = null);

/// <summary>An instance of the application, as its callers see it.</summary>
internal interface IAccountInstance
{
    /// <summary>Returns only when the instance has finished the request, or has died.</summary>
    Task<AccountReply> SendAsync(AccountRequest request);
}
