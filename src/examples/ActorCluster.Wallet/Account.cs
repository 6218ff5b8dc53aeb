using ActorCluster.Client;

namespace ActorCluster.Wallet;

[Topic("accounts")]
internal interface IAccountEvent;

internal interface IDebit : IAccountEvent
{
    uint Amount { get; }
}

internal sealed record Sent(string To, uint Amount) : IDebit;
internal sealed record Withdrawn(string Owner, string Iban, uint Amount, string Id) : IDebit;
internal sealed record Credited(uint Amount) : IAccountEvent;
internal sealed class OverdraftException() : Exception("the balance is too low");

/// <summary>The state of one stream in the topic "accounts".</summary>
internal sealed class Account
{
    public long Balance { get; private set; }

    public static object[] Debit(Account? account, IDebit debit) =>
        debit.Amount <= (account?.Balance ?? 0) ? [debit] : throw new OverdraftException();

    public void Apply(IDebit debit) => Balance -= debit.Amount;

    public void Apply(Credited credit) => Balance += credit.Amount;
}
