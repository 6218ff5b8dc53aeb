using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace ActorCluster.Bank;

internal sealed record Deposit(string Account, string Receipt);

/// <summary>It does not look for repeated receipts, so a journal that doubled an event would show.</summary>
internal sealed class Account : ReceivePersistentActor
{
    public const string Tag = "deposits";

    private long _balance;

    public Account(string name)
    {
        PersistenceId = name;
        Recover<SnapshotOffer>(offer => _balance = (long)offer.Snapshot);
        Recover<Deposit>(_ => _balance++);
        Command<Deposit>(deposit => Persist(new Tagged(deposit, [Tag]), _ =>
        {
            Sender.Tell(++_balance);
            if (_balance % 3 == 0)
            {
                SaveSnapshot(_balance);
            }
        }));
        Command<SaveSnapshotSuccess>(saved => DeleteSnapshots(new SnapshotSelectionCriteria(saved.Metadata.SequenceNr - 1)));
    }

    public override string PersistenceId { get; }
}
