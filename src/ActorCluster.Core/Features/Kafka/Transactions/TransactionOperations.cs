using ActorCluster.Core.Formats;
using ActorCluster.Core.Kafka.Offsets;
using ActorCluster.Core.Records;
using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Kafka.Transactions;

/// <summary>An ID's state after an operation, and the error of the whole or of each part.</summary>
internal sealed record TransactionOutcome(
    Transaction? Transaction, KafkaError Error = KafkaError.None, IReadOnlyList<KafkaError>? Parts = null) : LocalResult
{
    /// <summary>Of the operation's entry.</summary>
    public long Index { get; init; }
}

/// <summary>Changes one transactional ID, after its timeout. The result is a <see cref="TransactionOutcome"/>.</summary>
internal abstract record TransactionOperation(string Id) : KafkaOperation, IHandCoded
{
    public int Kind => LogKind.KafkaTransaction;

    public void Write(RecordWriter writer) => TransactionCoding.Write(writer, this);

    public sealed override OperationResult Apply(RuleContext context)
    {
        var table = context.Open<TransactionTable>();
        var before = table.Find(Id);
        var outcome = Change(before?.AfterTimeout(context), context);
        table.Save(before, outcome.Transaction);
        return outcome with { Index = context.Entry.Index.Value };
    }

    protected abstract TransactionOutcome Change(Transaction? transaction, RuleContext context);
}

/// <summary>Gives a producer a new epoch, and aborts the transaction of the one before.</summary>
/// <param name="Id">The transactional ID.</param>
/// <param name="TimeoutMs">How long each transaction may stay open.</param>
/// <param name="Current">The epoch of a producer that recovers from an error; none for one that has just started.</param>
internal sealed record InitTransactions(string Id, long TimeoutMs, ProducerEpoch Current) : TransactionOperation(Id)
{
    protected override TransactionOutcome Change(Transaction? transaction, RuleContext context)
    {
        if (transaction is not null && Current != ProducerEpoch.None && Current != transaction.Producer)
        {
            return new(transaction, Current == transaction.Previous ? KafkaError.None : KafkaError.ProducerFenced);
        }

        var next = transaction?.Fence(context, Current) ?? new(Id, new(new Producers(context).Add(), 0), TimeoutMs) { Previous = Current };
        return new(next with { State = TransactionState.Empty, SinceUnixMs = context.NowUnixMs, TimeoutMs = TimeoutMs });
    }
}

/// <summary>An ID's timer has fired: its transaction times out, it is forgotten, or the timer is set again.</summary>
internal sealed record ExpireTransaction(string Id) : TransactionOperation(Id)
{
    protected override TransactionOutcome Change(Transaction? transaction, RuleContext context) =>
        new(transaction?.DueUnixMs > context.NowUnixMs ? transaction with { TimerUnixMs = transaction.DueUnixMs } : null, KafkaError.None);
}

/// <param name="Id">The transactional ID.</param>
/// <param name="Producer">The instance that sends the request.</param>
/// <param name="SeenIndex">The last entry that its connection has heard of: see <see cref="Transaction"/>.</param>
internal readonly record struct TransactionSender(string Id, ProducerEpoch Producer, long SeenIndex);

/// <summary>An operation that only the ID's current producer may send.</summary>
internal abstract record ProducerOperation(TransactionSender Sender) : TransactionOperation(Sender.Id)
{
    protected sealed override TransactionOutcome Change(Transaction? transaction, RuleContext context) =>
        transaction?.Producer.Id != Sender.Producer.Id ? new(transaction, KafkaError.InvalidProducerIdMapping)
        : transaction.Producer != Sender.Producer ? new(transaction, KafkaError.ProducerFenced)
        : ChangeOwn(transaction, context);

    protected abstract TransactionOutcome ChangeOwn(Transaction transaction, RuleContext context);
}

/// <summary>Adds all of the partitions and groups or none, and begins a transaction unless one is open.</summary>
internal sealed record ExtendTransaction(TransactionSender Sender, IReadOnlyList<PartitionName> Partitions, IReadOnlyList<string> Groups)
    : ProducerOperation(Sender)
{
    protected override TransactionOutcome ChangeOwn(Transaction transaction, RuleContext context)
    {
        if (!transaction.IsOpen && Sender.SeenIndex < transaction.BoundaryIndex)
        {
            return new(transaction, KafkaError.ConcurrentTransactions);
        }

        var errors = Partitions.Select(each => ErrorOf(each, context)).ToList();
        if (errors.Exists(error => error is not null))
        {
            return new(transaction, KafkaError.None, errors.ConvertAll(error => error ?? KafkaError.OperationNotAttempted));
        }

        var table = context.Open<TransactionTable>();
        Partitions.ToList().ForEach(partition => table.Add(Sender.Producer.Id, partition));
        Groups.ToList().ForEach(group => table.Add(Sender.Producer.Id, group));
        return new(transaction.Begin(context));
    }

    private static KafkaError? ErrorOf(PartitionName name, RuleContext context) => context.Topic(name.Topic).Partitions.Has(name.Partition)
        ? TransactionRules.RefusalOf(context.Topic(name.Topic))?.Error
        : KafkaError.UnknownTopicOrPartition;
}

/// <summary>Adds offsets to the open transaction. Older clients name no member, and rely on their transactional ID alone.</summary>
internal sealed record StageOffsets(TransactionSender Sender, string Group, MemberName Member, IReadOnlyList<PartitionCommit> Commits)
    : ProducerOperation(Sender)
{
    protected override TransactionOutcome ChangeOwn(Transaction transaction, RuleContext context)
    {
        var table = context.Open<TransactionTable>();
        var error = !table.Has(Sender.Producer.Id, Group) ? KafkaError.InvalidTxnState
            : Sender.SeenIndex < transaction.OffsetsIndex ? KafkaError.CoordinatorLoadInProgress
            : CheckMember(context.Open<GroupTable>().Find(Group));
        if (error != KafkaError.None)
        {
            return new(transaction, error);
        }

        foreach (var commit in Commits.Where(each => each.Check(context) == KafkaError.None))
        {
            TransactionRules.KeepGroup(context, Group);
            table.Stage(Sender.Producer.Id, Group, commit);
        }

        return new(transaction with { OffsetsIndex = context.Entry.Index.Value }, error, [.. Commits.Select(each => each.Check(context))]);
    }

    /// <summary>The stored group counts: a member keeps its partitions until an entry has begun the next generation.</summary>
    private KafkaError CheckMember(KafkaGroup group) =>
        Member.Id != "" ? group.Check(Member.Generation < 0 ? Member with { Generation = group.Generation } : Member)
        : Member.Generation >= 0 && Member.Generation != group.Generation ? KafkaError.IllegalGeneration
        : KafkaError.None;
}

/// <summary>Commits or aborts. A repeat succeeds, and changes nothing.</summary>
internal sealed record EndTransaction(TransactionSender Sender, bool Commits) : ProducerOperation(Sender)
{
    protected override TransactionOutcome ChangeOwn(Transaction transaction, RuleContext context)
    {
        if (!transaction.IsOpen)
        {
            var isRepeat = transaction.State == (Commits ? TransactionState.CompleteCommit : TransactionState.CompleteAbort);
            return new(transaction, isRepeat ? KafkaError.None : KafkaError.InvalidTxnState);
        }

        return Sender.SeenIndex < transaction.BoundaryIndex
            ? new(transaction, KafkaError.ConcurrentTransactions)
            : new(transaction.End(context, Commits));
    }
}
