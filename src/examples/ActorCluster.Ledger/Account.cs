using ActorCluster.Client;

namespace ActorCluster.Ledger;

[Topic("accounts")]
internal interface IAccountEvent;

internal sealed record Deposited(long Amount) : IAccountEvent;
internal sealed record Charged(string OrderId, long Amount) : IAccountEvent;
internal sealed record ChargeDeclined(string OrderId, long Amount) : IAccountEvent;

[Aggregate(SnapshotEvery = 100)]
internal sealed class Account
{
    public string Id { get; private set; } = "";

    public long Balance { get; private set; }

    public long Spent { get; private set; }

    public int Declined { get; private set; }

    public void Apply(Deposited deposit) => Balance += deposit.Amount;

    public void Apply(ChargeDeclined declined) => Declined++;

    public void Apply(Charged charge)
    {
        Balance -= charge.Amount;
        Spent += charge.Amount;
    }
}
