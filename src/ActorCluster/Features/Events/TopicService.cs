using System.Buffers;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Imports;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Events.Topics;
using ActorCluster.Core.Formats;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Settings;
using ActorCluster.Telemetry;
using Akka.Event;

namespace ActorCluster.Events;

/// <summary>Topics and consumer groups for the protocols of this node. Safe for use by many threads at once.</summary>
internal sealed class TopicService
{
    private static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(200);

    /// <summary>A timer does not take every time span.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromDays(1);
    private static readonly TimeSpan UnreadyPause = TimeSpan.FromMilliseconds(200);

    private readonly IReplica replica;
    private readonly Signals signals;
    private readonly EventSettings settings;
    private readonly TimeProvider time;

    public TopicService(
        IReplica replica, Signals signals, EventSettings settings, TimeProvider time, ILoggingAdapter? log = null,
        Client.Values.FaultInjector? faults = null)
    {
        this.replica = replica;
        this.signals = signals;
        this.settings = settings;
        this.time = time;
        Calls = new GroupCalls(replica, signals, settings, time, log) { Faults = faults };
    }

    public GroupCalls Calls { get; }

    public EventSettings Settings => settings;

    public bool IsStopped => signals.IsClosed;

    /// <inheritdoc cref="Signals.Next"/>
    public Signals.Signal NewsOf(string topic) => signals.Next(topic);

    /// <summary>Publishes to one topic or several: all events, or none.</summary>
    public async Task<IReadOnlyList<Published>> PublishAllAsync(IEnumerable<Publish> batches, CancellationToken cancellationToken = default)
    {
        var answer = await ExecuteAsync([.. batches.Select(OperationOf)], cancellationToken);
        return [.. answer.Results.Select(result => EventsTranslation.ToCore(result.Published))];
    }

    /// <summary>The oldest kind of operation that can express the publish, in the caller's trace.</summary>
    public static Operation OperationOf(Publish publish)
    {
        publish = publish with { Trace = publish.Trace ?? Traces.Current };
        return publish.IsExtended()
            ? WireOperations.Of(LogKind.ExtendedPublish, PublishCoding.Encode(publish).Span)
            : new() { Publish = EventsTranslation.ToWire(publish) };
    }

    /// <returns>How many events were erased.</returns>
    public async Task<long> ChangeAsync(StreamOperation change, CancellationToken cancellationToken)
    {
        var answer = await ExecuteAsync([WireOperations.Of(LogKind.Stream, ChangeCoding.Encode(change).Span)], cancellationToken);
        return ((StreamChanged)answer.Results[0].Local!).ErasedEvents;
    }

    public async Task<ImportProgress> ImportAsync(ImportEvents import, CancellationToken cancellationToken)
    {
        var answer = await ExecuteAsync([WireOperations.Of(LogKind.ImportEvents, import.Encode().Span)], cancellationToken);
        return ((ImportAdvanced)answer.Results[0].Local!).Progress;
    }

    public async Task<Answer> ExecuteAsync(Operation[] operations, CancellationToken cancellationToken) =>
        (operations.Length == 0
            ? Failures.Invalid("publish at least one event")
            : await replica.ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), operations), cancellationToken)).EnsureSuccess();

    /// <summary>Publishes a client's block, which is copied before this returns and enters the log unchanged.</summary>
    /// <exception cref="FormatException">The block is not of <see cref="PublishCoding"/>.</exception>
    public Task<Answer> PublishAsync(ReadOnlySequence<byte> block, CancellationToken cancellationToken)
    {
        var command = CommandBytes.Of(time.GetUtcNow(), Operation.PublishFieldNumber, block, replica.Slabs);
        var publish = PublishCoding.Decode(command[^(int)block.Length..]);
        if (publish.Trace is { } trace && Traces.Current is null)
        {
            Traces.Enter(trace);
        }

        return PublishAsync(publish, publish.IsExtended() ? default : command, cancellationToken);
    }

    /// <summary>Appends events to a topic, in the trace in which the caller is.</summary>
    public Task<Answer> PublishAsync(Publish publish, CancellationToken cancellationToken) =>
        PublishAsync(publish, command: default, cancellationToken);

    /// <param name="publish">The events.</param>
    /// <param name="command">The same as a command; empty if it is not encoded yet.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    private async Task<Answer> PublishAsync(Publish publish, ReadOnlyMemory<byte> command, CancellationToken cancellationToken)
    {
        using var span = Traces.Begin(ActivityKind.Producer, "publish", publish.Topic)
            ?.SetTag("messaging.system", "actorcluster")
            .SetTag("messaging.operation.name", "publish")
            .SetTag("messaging.operation.type", "send")
            .SetTag("messaging.destination.name", publish.Topic)
            .SetTag("messaging.batch.message_count", publish.Events.Count);
        if ((Traces.Current ?? publish.Trace) is var trace && (command.IsEmpty || trace != publish.Trace))
        {
            var kind = publish.IsExtended() ? LogKind.ExtendedPublish : Operation.PublishFieldNumber;
            command = CommandBytes.Of(time.GetUtcNow(), kind, [PublishCoding.Encode(publish with { Trace = trace })], replica.Slabs);
        }

        var answer = await Calls.Waiting.PublishAsync(publish.Topic, command, cancellationToken);
        if (answer.Failure is { } failure)
            span.Fail(failure.Code.ToString(), failure.Message);
        return answer;
    }

    /// <summary>
    /// A subscription, page by page. With <paramref name="skipsRemoved"/> its first event may be a later one. All pages are the same list,
    /// which the caller may clear: one event keeps the whole chunk of its file in memory. <paramref name="versions"/> gets each page's
    /// <see cref="EventsResult.Versions"/>.
    /// </summary>
    internal async IAsyncEnumerable<List<Event>> PagesAsync(
        string topic,
        Offset from,
        bool skipsRemoved,
        [EnumeratorCancellation] CancellationToken cancellationToken,
        SubscriberMemory? memory = null,
        Func<ReadOnlyMemory<byte>, bool>? takesBatch = null,
        List<long>? versions = null)
    {
        List<Event> page = [];
        for (var next = from; ;)
        {
            using var news = signals.Next(topic);
            var maxBytes = memory?.PageBytes(settings.MaxFetchBytes) ?? settings.MaxFetchBytes;
            var query = new EventsQuery(topic, next, settings.MaxFetchEvents, maxBytes)
            {
                SkipsRemoved = true,
                TakesBatch = takesBatch,
                TakesVersions = versions is not null,
            };
            if (await FillAsync(page, versions, query, skipsRemoved, cancellationToken) is not { } last)
            {
                await news.WaitAsync(UnreadyPause, time, cancellationToken);
                continue;
            }

            var isAtEnd = page.Count == 0;
            await (memory?.FitAsync(page, cancellationToken) ?? ValueTask.CompletedTask);
            if (page.Count > 0)
            {
                (next, skipsRemoved) = (page[^1].Offset.Next, false);
                yield return page;
                page.Clear();
            }

            if (isAtEnd || next > last)
            {
                await news.WaitAsync(Timeout.InfiniteTimeSpan, time, cancellationToken);
            }
        }
    }

    /// <returns>The topic's last offset; null if this node cannot read yet.</returns>
    private async Task<Offset?> FillAsync(
        List<Event> page, List<long>? versions, EventsQuery query, bool skipsRemoved, CancellationToken cancellation)
    {
        var (topic, from) = (query.Topic, query.From);
        if (await ReadAsync(query, cancellation) is not { } answer)
        {
            return null;
        }

        var read = answer.Rejection is { } wrong ? throw new ArgumentException(wrong.Message) : (EventsResult)answer.Result!;
        page.AddRange(from >= read.First || skipsRemoved ? read.Events : throw new EventsRemovedException(topic, from, read.First));
        versions?.Clear();
        versions?.AddRange(read.Versions);
        return read.Last;
    }

    /// <summary>
    /// Hands the next events to a member of a consumer group, waiting for some. Goes through the log only where this node's own state
    /// has something to hand out. The answer holds one result, <see cref="Wire.Fetched"/>, or a failure.
    /// </summary>
    /// <exception cref="ReadUnavailableException">The node has stopped.</exception>
    public async Task<Answer> FetchAsync(
        string topic, string group, string member, int maxEvents, TimeSpan wait, TimeSpan? redeliverAfter = null,
        CancellationToken cancellationToken = default)
    {
        var began = time.GetTimestamp();
        var redeliverAfterMs = (long)(redeliverAfter ?? settings.RedeliverAfter).TotalMilliseconds;
        var fetch = new FetchGroup(topic, group, member, Math.Min(maxEvents, settings.MaxFetchEvents), redeliverAfterMs);
        if (EventRules.Check(fetch) is { } rejection)
            return Failures.Invalid(rejection.Message);
        wait = wait == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : wait;
        var (existed, mayLag) = (false, wait <= TimeSpan.Zero);
        while (true)
        {
            using var news = signals.Next(topic);
            if (await ReadAsync(new GroupQuery(topic, group) { WithExistence = true }, cancellationToken) is not { } read)
            {
                if (time.GetElapsedTime(began) >= wait)
                    return Failures.Unready();
                await news.WaitAsync(UnreadyPause, time, cancellationToken);
                continue;
            }

            var groupState = (GroupResult)read.Result!;
            if (groupState.Exists == false && existed)
            {
                return Failures.Of(Failure.Types.Code.NotFound, $"topic '{topic}' has no group '{group}'");
            }

            var isNewAtEmptyTopic = groupState.Exists == false && groupState.Last == groupState.Position;
            if (isNewAtEmptyTopic && await CreateForRetentionAsync(fetch, cancellationToken) is { } failure)
            {
                return failure;
            }

            existed = groupState.Exists == true;
            var left = wait - time.GetElapsedTime(began);
            var busy = BusyFor(member, groupState.Delivery);
            if (busy is null && groupState.Last > groupState.Position && !groupState.IsPaused)
            {
                return groupState.Loss is { } lost
                    ? Failures.Of(Failure.Types.Code.Unavailable, lost.Message)
                    : await replica.ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), ToWire(fetch)), cancellationToken);
            }

            if (mayLag && read.Leader is not null)
            {
                // Before it answers "nothing" at once: the caller may just have published, or configured the topic, at another node.
                await replica.TryCatchUpAsync(time, cancellationToken);
                mayLag = false;
                continue;
            }

            if (left <= TimeSpan.Zero)
                return Nothing(read, new Fetched([], groupState.Position, busy));
            var pause = busy is null ? LongestPause : BusyPause;
            var woken = news.WaitAsync(left < pause ? left : pause, time, cancellationToken);
            if (busy is not null || groupState.IsPaused || groupState.HasFilter)
            {
                await woken;
            }
            else if (await Calls.Waiting.WaitAsync(topic, ToWire(fetch), woken, cancellationToken) is { } answer)
            {
                return answer;
            }
        }
    }

    /// <summary>
    /// Everything up to and with an offset is done. The answer holds one result, <see cref="Wire.Acknowledged"/>, or a failure.
    /// </summary>
    public Task<Answer> AcknowledgeAsync(
        string topic, string group, string member, Offset offset, CancellationToken cancellationToken = default)
    {
        var acknowledge = new Wire.AcknowledgeGroup { Topic = topic, Group = group, Member = member, Offset = offset.Value };
        return replica.ExecuteAsync(CommandBytes.Of(time.GetUtcNow(), new Operation { Acknowledge = acknowledge }), cancellationToken);
    }

    /// <summary>
    /// Creates the group if its topic removes consumed events. Retention waits only for groups that exist, and a fetch creates no group
    /// at an empty topic. A member that joins and leaves does, and cannot overwrite options that another client has just set.
    /// </summary>
    /// <returns>The failure; null if there is none.</returns>
    private async Task<Answer?> CreateForRetentionAsync(FetchGroup fetch, CancellationToken cancellation)
    {
        if (await ReadAsync(new TopicStatusQuery(fetch.Topic), cancellation)
            is not { Result: TopicStatuses { Topics: [{ Options.RemoveConsumed: true }] } })
        {
            return null;
        }

        try
        {
            var visitor = $"{Guid.NewGuid():N}";
            await Calls.ExecuteAsync([new ReceiveEvents(fetch.Topic, fetch.Group, visitor, 1)], CancellationToken.None);
            await Calls.ExecuteAsync([new LeaveGroup(fetch.Topic, fetch.Group, visitor)], CancellationToken.None);
            return null;
        }
        catch (CommandFailedException failed)
        {
            return Failures.Of(failed.Code, failed.Message);
        }
    }

    /// <summary>What this node's own state says; null while it has none, because its log is still being read.</summary>
    private async Task<ReadAnswer?> ReadAsync(Core.Query query, CancellationToken cancellationToken)
    {
        try
        {
            return await replica.ReadAsync(query, Consistency.Local, cancellationToken);
        }
        catch (ReadUnavailableException e) when (!signals.IsClosed && !e.IsOfDisk)
        {
            return null;
        }
    }

    /// <summary>Whether asking would only be told that the group is busy, by this node's clock and state.</summary>
    private BusyGroup? BusyFor(string member, GroupDelivery? delivery) =>
        delivery is not null && delivery.Member != member && delivery.UntilUnixMs > time.GetUtcNow().ToUnixTimeMilliseconds()
            ? new BusyGroup(delivery.Member, delivery.UntilUnixMs)
            : null;

    private static Operation ToWire(FetchGroup fetch) => new()
    {
        Fetch = new Wire.FetchGroup
        {
            Topic = fetch.Topic,
            Group = fetch.Group,
            Member = fetch.Member,
            MaxEvents = fetch.MaxEvents,
            RedeliverAfterMs = fetch.RedeliverAfterMs,
        },
    };

    private static Answer Nothing(ReadAnswer read, Fetched fetched) => new()
    {
        Term = read.Term.Value,
        Index = read.Applied.Value,
        Revision = read.Revision,
        Results = { new OperationResult { Fetched = EventsTranslation.ToWire(fetched) } },
    };
}
