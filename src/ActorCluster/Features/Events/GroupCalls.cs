using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Formats;
using ActorCluster.Events.Webhooks;
using ActorCluster.Machine;
using ActorCluster.Settings;
using Akka.Event;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Events;

/// <summary>Changes of topics and groups, and waiting for events. Failures are a <see cref="CommandFailedException"/>.</summary>
internal sealed class GroupCalls(IReplica replica, Signals signals, EventSettings settings, TimeProvider time, ILoggingAdapter? log = null)
{
    public static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan StarvedPause = TimeSpan.FromSeconds(1);

    private readonly CompetingReceives _competing = new();

    public TimeProvider Time => time;

    /// <summary>Null outside a test's fault mode.</summary>
    public Client.Values.FaultInjector? Faults { get; init; }

    public ILoggingAdapter Log { get; } = log ?? NoLogger.Instance;

    public WebhookSecrets Secrets { get; } = new(settings.Secrets);

    public WaitingMembers Waiting { get; } = new(replica, time);

    /// <summary>Whether the same call can succeed later: a leader was lost, or the cluster is overloaded.</summary>
    public static bool IsPassing(Exception failure) =>
        failure is ReadUnavailableException
            or CommandFailedException { Code: Code.Unavailable or Code.OutcomeUnknown or Code.TooManyRequests };

    /// <summary>Runs a read that a change needs. If no leader confirms it, the change fails as unavailable.</summary>
    public static async Task<T> ReadBeforeChangeAsync<T>(Func<Task<T>> read)
    {
        try
        {
            return await read();
        }
        catch (ReadUnavailableException alone)
        {
            throw new CommandFailedException(new() { Code = Code.Unavailable, Message = alone.Message });
        }
    }

    public async Task<T> AskAsync<T>(Query query, ReadDemand level, CancellationToken cancellationToken)
        where T : QueryResult
    {
        var answer = await replica.ReadAsync(query, level, cancellationToken);
        return answer.Rejection is { } rejection ? throw new CommandFailedException(Failures.Of(rejection)) : (T)answer.Result!;
    }

    /// <summary>A node that is far behind gets no answers to its commands, so events that it asks for are held in vain.</summary>
    public Task CatchUpAsync(string topic, CancellationToken cancellationToken) =>
        replica.ReadAsync(new OffsetQuery(topic, StartAt.Now), Consistency.Linearizable, cancellationToken);

    public async Task<TopicChanged> ChangeAsync(TopicChange change, CancellationToken cancellationToken)
    {
        if (change is SettleEvents { Outcome: Settlement.Extend, DelayMs: null } extend)
        {
            change = await WithHoldTimeAsync(Checked(extend), cancellationToken);
        }

        return TopicChangeTranslation.ToCore((await ExecuteAsync([change], cancellationToken)).TopicChanged);
    }

    /// <summary>
    /// Refuses the events if the member holds each in the given delivery, and otherwise none. A refusal of 1 and 2 of one key counts no
    /// delivery for 2, so only 1 shows that a request is a repetition.
    /// </summary>
    public Task<TopicChanged> RefuseAsync(SettleEvents refusal, IReadOnlyList<int> deliveries, CancellationToken cancellationToken) =>
        ChangeAsync(refusal with { Deliveries = deliveries }, cancellationToken);

    /// <summary>Null means all dead letters, and an empty list none. The operation itself takes an empty list for all.</summary>
    public async Task<TopicChanged> RedriveAsync(
        string topic, string group, IReadOnlyList<long>? offsets, bool discard, CancellationToken cancellationToken) =>
        offsets is [] ? new TopicChanged() : await ChangeAsync(new RedriveGroup(topic, group, offsets ?? [], discard), cancellationToken);

    /// <summary>Several changes as one command.</summary>
    /// <returns>The result of the first.</returns>
    public async Task<Machine.Wire.OperationResult> ExecuteAsync(IEnumerable<TopicChange> changes, CancellationToken cancellationToken)
    {
        var operations = changes.Select(change => TopicChangeTranslation.OperationOf(Checked(change)));
        var answer = await replica.ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), [.. operations]), cancellationToken);
        return answer.EnsureSuccess().Results[0];
    }

    /// <summary>
    /// Waits for events. It goes through the log only when this node's state says that there may be some, or that the member has to show
    /// that it lives. A call that does not wait always does: this node may not yet have what was just published.
    /// </summary>
    /// <remarks>With <paramref name="guardsUpTo"/>, no answer has a redriven event behind later ones of its key.</remarks>
    public async Task<Received> ReceiveAsync(
        ReceiveEvents receive, TimeSpan wait, CancellationToken cancellationToken, bool guardsUpTo = false)
    {
        var began = time.GetTimestamp();
        var query = new ReceiveDueQuery(receive.Topic, receive.Group, receive.Member) { FailsAtLoss = true };
        receive = Checked(receive) with
        {
            MaxEvents = Math.Min(receive.MaxEvents, settings.MaxFetchEvents),
            FallbackRedeliverAfterMs = (long)settings.RedeliverAfter.TotalMilliseconds,
            IsAscending = guardsUpTo,
        };
        if (receive.Rejoin)
        {
            await CatchUpAsync(receive.Topic, cancellationToken); // Each rejoin costs the events of a lost answer an attempt.
        }

        var (hasYielded, wantsOnePerKey) = (false, receive.OnePerKey);
        var isFrugal = false;
        for (var mustAsk = receive.Rejoin || wait <= TimeSpan.Zero; ; mustAsk = false)
        {
            using var news = signals.Next(receive.Topic);
            var due = await AskAsync<ReceiveDue>(query, Consistency.Local, cancellationToken);

            // In an answer with 2, 3 and a redriven 1 of one key, completing "up to 2" would cover 1 before it is done.
            receive = receive with { OnePerKey = wantsOnePerKey || (guardsUpTo && due.HasEventsOutOfOrder) };
            var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
            var dueInMs = Math.Min(due.AtUnixMs, due.StandInAtUnixMs) - nowMs;
            var leftMs = (wait - time.GetElapsedTime(began)).TotalMilliseconds;
            if (mustAsk || dueInMs <= 0)
            {
                // Any member can stand in, so one tries for all. None yields twice in a row: asking also keeps a member in its group.
                var forAnyMember = due.AtUnixMs > nowMs ? 1 : due.ForAnyMember;
                var received = forAnyMember > 0 && !mustAsk && !hasYielded
                    ? await _competing.AskAsync((receive.Topic, receive.Group), forAnyMember, () => TakeAsync(due))
                    : await TakeAsync(due);
                hasYielded = received is null;
                if (isFrugal && received is { Events.Count: 0 } && leftMs > 0)
                {
                    // Events that cannot be opened keep the member due, so it would ask again at once.
                    await Task.Delay(wait < StarvedPause ? wait : StarvedPause, time, cancellationToken);
                }

                if (received is not null && (received.Events.Count > 0 || isFrugal || (leftMs <= 0 && due.AtUnixMs > 0)))
                {
                    return received;
                }
            }
            else if (leftMs <= 0)
            {
                return new Received(due.Generation, [], 0);
            }
            else
            {
                hasYielded = false;
                var woken = news.WaitAsync(TimeSpan.FromMilliseconds(Math.Min(dueInMs, Math.Ceiling(leftMs))), time, cancellationToken);
                var ask = TopicChangeTranslation.OperationOf(receive with { CreateAt = null });
                if (due.HasOneAttempt || due.IsSelective)
                {
                    await woken;
                }
                else if (await Waiting.WaitAsync(receive.Topic, ask, woken, cancellationToken) is { } answer)
                {
                    return TopicChangeTranslation.ToCore(answer.EnsureSuccess().Results[0].Received);
                }
            }

            // A group that is deleted meanwhile stays deleted.
            receive = receive with { Rejoin = false, CreateAt = null };
        }

        async Task<Received> TakeAsync(ReceiveDue due)
        {
            var operation = receive.IsAscending
                ? TopicChangeTranslation.OperationOf(receive)
                : WireOperations.Of(LogKind.Receive, TopicChangeTranslation.ToWire(receive));
            var answer = await replica.ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), operation), cancellationToken);

            // Only receiving frees the heap of unsettled events. So a full one refuses no member, and no group's first member.
            isFrugal = answer.Failure?.Code == Code.NoSpace && (due.Generation != 0 || !due.HasOtherMembers);
            if (isFrugal)
            {
                var frugal = WireOperations.Of(LogKind.FrugalReceive, TopicChangeTranslation.ToWire(receive));
                answer = await replica.ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), frugal), cancellationToken);
            }

            return TopicChangeTranslation.ToCore(answer.EnsureSuccess().Results[0].Received);
        }
    }

    /// <summary>Repeats a call after passing failures. The call is told whether an earlier attempt may have taken effect.</summary>
    public async Task<T> RepeatAsync<T>(Func<bool, Task<T>> call, CancellationToken cancellationToken)
    {
        for (var mayBeDone = false; ;)
        {
            try
            {
                return await call(mayBeDone);
            }
            catch (Exception failure) when (IsPassing(failure) && !signals.IsClosed)
            {
                mayBeDone |= failure is CommandFailedException { Code: Code.OutcomeUnknown };
                await Task.Delay(RetryPause, time, cancellationToken);
            }
        }
    }

    /// <summary>The rules do not know the node's setting, which counts for a group without options.</summary>
    private async Task<SettleEvents> WithHoldTimeAsync(SettleEvents extend, CancellationToken cancellationToken)
    {
        var holdMs = (long)settings.RedeliverAfter.TotalMilliseconds;
        if (holdMs == new GroupOptions().RedeliverAfterMs)
        {
            return extend;
        }

        var query = new ReceiveDueQuery(extend.Topic, extend.Group, extend.Member);
        var answer = await replica.ReadAsync(query, Consistency.Linearizable, cancellationToken);
        return answer.Result is ReceiveDue { HasDefaultOptions: true } ? extend with { DelayMs = holdMs } : extend;
    }

    /// <summary>Why a change is refused before the log: it is wrong, or names a secret that this node lacks. Null if it is not.</summary>
    public Rejection? Check(TopicChange change) => TopicChangeRules.Check(change) ?? (change is ConfigureGroup { Options.Webhook: { } hook }
        ? WebhookRequests.Check(hook.Url) ?? WebhookSecrets.CheckSpelling(hook) ?? Secrets.Check(hook)
        : null);

    private T Checked<T>(T change)
        where T : TopicChange => Check(change) is { } rejection ? throw new CommandFailedException(Failures.Of(rejection)) : change;
}
