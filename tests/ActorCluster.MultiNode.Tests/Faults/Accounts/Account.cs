using ActorCluster.Client;

namespace ActorCluster.MultiNode.Tests.Faults.Accounts;

/// <summary>Each event names the command that caused it, so a checker can count that command's effects.</summary>
[Topic(Account.Topic)]
internal interface IAccountEvent
{
    string Command { get; }

    int Change { get; }
}

internal sealed record Deposited(string Command, int Change) : IAccountEvent;
internal sealed record Withdrawn(string Command, int Change) : IAccountEvent;
internal sealed record PaidOut(string Command, int Change) : IAccountEvent;
internal sealed record Refunded(string Command, int Change) : IAccountEvent;
internal sealed record Sent(string Command, int Change) : IAccountEvent;
internal sealed record Received(string Command, int Change) : IAccountEvent;
internal sealed record Rewarded(string Command, int Change) : IAccountEvent;

/// <summary>The fold of a stream's first events.</summary>
internal readonly record struct AccountState(int Events, int Balance);

internal interface IAccount
{
    AccountState Read();
}

/// <summary>The immutable aggregate, and the row of the table.</summary>
internal sealed record Account(string Id, int Events, int Balance) : IAccount
{
    public const string Topic = "accounts";

    public static Account Create(IAccountEvent first) => new("", Events: 1, first.Change);

    public Account Apply(IAccountEvent next) => this with { Events = Events + 1, Balance = Balance + next.Change };

    public AccountState Read() => new(Events, Balance);
}

/// <summary>The same streams as a mutable class.</summary>
internal sealed class MutableAccount : IAccount
{
    public int Events { get; set; }

    public int Balance { get; set; }

    public void Apply(IAccountEvent next)
    {
        Events++;
        Balance += next.Change;
    }

    /// <summary>A program may change the object that it gets. This method does, so an object that two callers share is noticed.</summary>
    public AccountState Read()
    {
        var state = new AccountState(Events, Balance);
        Balance += 1_000_000;
        return state;
    }
}
