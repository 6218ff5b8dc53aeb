using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kafka.Offsets;
using ActorCluster.Core.Kafka.Transactions;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;

namespace ActorCluster.Kafka.Apis;

/// <summary>The requests of transactional producers. Each is one entry of the log, so any node can coordinate a transaction.</summary>
internal sealed class TransactionsApi(KafkaLog log, BrokerDirectory directory, KafkaLimits limits)
{
    private const int MaxIdLength = 1000;
    private const int MaxListed = 100_000;

    /// <summary>Why the user cannot use a transactional ID.</summary>
    public static Outcome Check(Session session, string id) =>
        id.Length is 0 or > MaxIdLength ? new(KafkaError.InvalidRequest, $"a transactional ID has 1 to {MaxIdLength} characters")
        : !session.MayTransact(id) ? new(KafkaError.TransactionalIdAuthorizationFailed, $"it needs write permission for +transactions/{id}")
        : new();

    public async Task<InitProducerIdResponse> InitProducerAsync(Session session, InitProducerIdRequest request)
    {
        if (request.Transaction is { Length: > 0 } id)
        {
            return await InitAsync(session, id, request);
        }

        try
        {
            return new(KafkaError.None, (await log.ExecuteAsync<Outcome>(new NewProducer(), session.Closed)).Number, 0);
        }
        catch (KafkaException refusal) when (refusal.IsTransient)
        {
            // A producer without a transactional ID has no coordinator to look for. With this code, it asks again.
            return new(KafkaError.CoordinatorLoadInProgress);
        }
    }

    private async Task<InitProducerIdResponse> InitAsync(Session session, string id, InitProducerIdRequest request)
    {
        if (request.TimeoutMs <= 0 || request.TimeoutMs > limits.MaxTransactionTimeout.TotalMilliseconds)
        {
            return new(KafkaError.InvalidTransactionTimeout);
        }

        // A request that has waited in a frozen node would fence its own sender. That client has closed the connection by now.
        await log.ReadAsync(new ShapesQuery([]), session.Closed);
        var current = request.Producer < 0 ? ProducerEpoch.None : new(request.Producer, request.Epoch);
        var outcome = await ExecuteAsync(session, new InitTransactions(id, request.TimeoutMs, current), fencedSince: 4);
        return outcome is { Error: KafkaError.None, Transaction.Producer: var producer }
            ? new(KafkaError.None, producer.Id, (short)producer.Epoch)
            : new(outcome.Error);
    }

    public async Task<TxnPartitionsResponse> AddPartitionsAsync(Session session, AddPartitionsToTxnRequest request)
    {
        if (!request.Topics.All(topic => session.MayWrite(topic.Name)))
        {
            return new(request.Topics.Map((topic, index) => new PartitionError(
                index, session.MayWrite(topic) ? KafkaError.OperationNotAttempted : KafkaError.TopicAuthorizationFailed)));
        }

        var partitions = request.Topics.Map((topic, index) => new PartitionName(topic, index)).Flat();
        var outcome = await ExecuteAsync(session, new ExtendTransaction(SenderOf(session, request), [.. partitions], []), fencedSince: 2);
        var next = 0;
        return new(request.Topics.Map((_, index) => new PartitionError(index, outcome.Parts?[next++] ?? outcome.Error)));
    }

    public async Task<TxnResponse> AddOffsetsAsync(Session session, AddOffsetsToTxnRequest request)
    {
        MembersApi.RequireName(request.Group);
        var extend = new ExtendTransaction(SenderOf(session, request), [], [request.Group]);
        var outcome = await ExecuteAsync(session, extend, fencedSince: 2);
        if (outcome.Error == KafkaError.None)
        {
            session.Offsets.Expect(outcome.Transaction!);
        }

        return new(outcome.Error);
    }

    public async Task<TxnPartitionsResponse> CommitOffsetsAsync(Session session, TxnOffsetCommitRequest request)
    {
        var member = new MemberName(request.Member, request.Instance, session.Request.Version >= 3 ? request.Generation : -1);
        var commits = request.Topics.Map(
            (topic, each) => new PartitionCommit(topic, each.Index, each.Offset, each.Metadata, each.LeaderEpoch));
        return new(await OffsetsApi.ChangeAsync(session, request.Group, commits, each => each.Partition, async allowed =>
        {
            var stage = new StageOffsets(SenderOf(session, request), request.Group, member, allowed);
            var outcome = await ExecuteAsync(session, stage, fencedSince: int.MaxValue);
            return outcome.Parts ?? Array.ConvertAll(allowed, _ => outcome.Error);
        }));
    }

    public async Task<TxnResponse> EndAsync(Session session, EndTxnRequest request)
    {
        session.Offsets.Forget();
        return new((await ExecuteAsync(session, new EndTransaction(SenderOf(session, request), request.Commits), fencedSince: 2)).Error);
    }

    public async Task<DescribeTransactionsResponse> DescribeAsync(Session session, DescribeTransactionsRequest request) =>
        new(await request.Ids.Distinct().SelectAsync(async id =>
        {
            var (found, partitions) = await log.ReadAsync(new TransactionQuery(id), session.Closed);
            if (found is null || !session.MayTransact(id))
            {
                var error = session.MayTransact(id) ? KafkaError.TransactionalIdNotFound : KafkaError.TransactionalIdAuthorizationFailed;
                return new DescribedTransaction(error, id, "", 0, -1, -1, -1, []);
            }

            return new(
                KafkaError.None, id, $"{found.State}", (int)found.TimeoutMs, found.IsOpen ? found.SinceUnixMs : -1, found.Producer.Id,
                (short)found.Producer.Epoch, partitions.Where(each => session.MaySee(each.Topic)).ByTopic());
        }));

    /// <summary>Clients ask every broker and join the lists, so only the controller names the transactions.</summary>
    public async Task<ListTransactionsResponse> ListAsync(Session session, ListTransactionsRequest request)
    {
        var states = request.States.ToHashSet();
        var producers = request.Producers.ToHashSet();
        var limit = await directory.IsControllerAsync() ? MaxListed + 1 : 0;
        var found = await log.ReadAsync(new TransactionsQuery(Matches, limit), session.Closed);
        var listed = found.Select(each => new ListedTransaction(each.Id, each.Producer.Id, $"{each.State}"));
        return found.Length > MaxListed
            ? new(KafkaError.PolicyViolation, [], [])
            : new(KafkaError.None, [.. states.Except(Enum.GetNames<TransactionState>())], [.. listed]);

        bool Matches(Transaction each) => (states.Count == 0 || states.Contains($"{each.State}"))
            && (producers.Count == 0 || producers.Contains(each.Producer.Id)) && session.MayTransact(each.Id);
    }

    private static TransactionSender SenderOf(Session session, ITransactionRequest request) =>
        new(request.Id, new(request.Producer, request.Epoch), session.Seen.OfCoordinator);

    /// <param name="session">The connection.</param>
    /// <param name="operation">The operation.</param>
    /// <param name="fencedSince">The API's first version whose clients know <see cref="KafkaError.ProducerFenced"/>.</param>
    private async Task<TransactionOutcome> ExecuteAsync(Session session, TransactionOperation operation, int fencedSince)
    {
        if (Check(session, operation.Id).Error is not KafkaError.None and var error)
        {
            return new(null, error);
        }

        try
        {
            session.Closed.ThrowIfCancellationRequested();
            var outcome = await log.ExecuteAsync<TransactionOutcome>(operation, session.Closed);
            session.Seen.NoteCoordinator(outcome.Index);
            if (operation is EndTransaction && outcome.Error == KafkaError.None)
            {
                session.Seen.NoteBarrier(outcome.Index);
            }

            return outcome.Error == KafkaError.ProducerFenced && session.Request.Version < fencedSince
                ? outcome with { Error = KafkaError.InvalidProducerEpoch }
                : outcome;
        }
        catch (KafkaException refusal)
        {
            return new(null, refusal.GroupError);
        }
    }
}
