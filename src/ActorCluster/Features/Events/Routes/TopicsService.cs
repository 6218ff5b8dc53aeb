using ActorCluster.Access;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Imports;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Grpc;
using ActorCluster.Http;
using ActorCluster.Legacy.Events;
using ActorCluster.Settings;
using Google.Protobuf;
using Grpc.Core;
using P = ActorCluster.Client.Wire.Topics;

namespace ActorCluster.Events.Routes;

/// <summary>
/// Serves the client's topics.proto. Its messages are the client's own classes, so the methods are bound by hand. The binder finds only
/// virtual methods.
/// </summary>
[BindServiceMethod(typeof(TopicsService), nameof(Bind))]
internal class TopicsService(
    TopicService topics, StreamClaims claims, NodeView view, AuthView auth, AccessGate gate, MemoryBudget subscribers, EventSettings limits,
    EarlierRequestSearch earlierRequests, KeySubscriptions keys)
{
    /// <summary>The methods that <see cref="GrpcEndpoint"/> serves are missing here.</summary>
    public static void Bind(ServiceBinderBase binder, TopicsService? service)
    {
        binder.AddMethod(
            MethodOf<P.SubscribeRequest, P.EventPage>(nameof(Subscribe), MethodType.ServerStreaming),
            service is null ? null : new ServerStreamingServerMethod<P.SubscribeRequest, P.EventPage>(service.Subscribe));
    }

    public async ValueTask<IMessage?> PublishAsync(UnaryRequest message, UnaryCall call)
    {
        RequiredLog.Check(call);
        Task<Machine.Wire.Answer> publishing;
        try
        {
            publishing = topics.PublishAsync(message.ToBytes(), call.RequestAborted);
        }
        catch (FormatException cause)
        {
            throw new GrpcException(GrpcStatusCode.InvalidArgument, $"the request is not a valid PublishRequest: {cause.Message}");
        }

        // The log's result has the same fields as PublishResponse.
        var answer = await publishing;
        return answer.Failure is { } failure ? failure : answer.Results[0].Published;
    }

    public async ValueTask<IMessage?> ReadStreamsAsync(UnaryRequest message, UnaryCall call)
    {
        var request = message.Read(P.ReadStreamsRequest.Parser);
        if (request.Requests.Count > (request.Keys.Count == 1 ? StreamsQuery.MaxKeys : 0))
        {
            throw new GrpcException(GrpcStatusCode.InvalidArgument, $"a read looks up at most {StreamsQuery.MaxKeys} requests, of one key");
        }

        if (request is { Decider: not 0, Keys: [var key] })
        {
            var claimMs = request.ClaimMs > 0 && MayWrite(request.Topic, call) ? request.ClaimMs : 0;
            await claims.AdmitAsync(new(request.Topic, key, request.Decider, claimMs), call.RequestAborted);
        }

        var level = HttpReads.LevelOf(call.Headers);
        var query = new StreamsQuery(request.Topic, request.Keys, limits.MaxFetchEvents, limits.MaxFetchBytes)
        {
            Snapshot = request.Snapshot.Length > 0 ? (request.Snapshot, request.Tag) : null,
            Known = request.Known.Count > 0 ? KnownIn(request, view.ClusterId) : null,
        };

        // One short stream is read without freezing the store.
        IReadOnlyList<StreamPage> pages = request.Keys is [var only]
            ? [await ReadAsync(query.QueryOf(only) with { Requests = request.Requests }, level, call)]
            : (await topics.Calls.AskAsync<FirstPages>(query, level, call.RequestAborted)).Pages;
        return new P.ReadStreamsResponse
        {
            Streams = { pages.Select(ClientMessages.Of) },
            LastOffset = pages[0].LastOffset,
            LogId = view.ClusterId,
            ConfirmsCachedStates = request.Decider != 0 && RequiredLog.OfCachedStates(call) != 0,
            KnownRequests = request.Requests.Count == 0 ? null : new() { Ids = { pages[0].KnownRequests } },
        };
    }

    public async ValueTask<IMessage?> ImportAsync(UnaryRequest message, UnaryCall call)
    {
        var request = message.Read(P.ImportRequest.Parser);
        if (request.Events.Count > 0)
        {
            return ImportMessages.ToWire(await topics.ImportAsync(ImportMessages.ToCore(request), call.RequestAborted), leftOut: []);
        }

        var query = new ImportQuery(request.Topic, request.Id);
        var status = await topics.Calls.AskAsync<ImportStatus>(query, Consistency.Linearizable, call.RequestAborted);
        var response = ImportMessages.ToWire(status.Progress, status.LeftOut);
        response.FirstOffset = status.FirstOffset;
        return response;
    }

    public virtual async Task Subscribe(P.SubscribeRequest request, IServerStreamWriter<P.EventPage> pages, ServerCallContext context)
    {
        if (view.ClusterId is not 0 and var cluster)
        {
            await context.WriteResponseHeadersAsync([new(FollowedCluster.Header, $"{cluster:x16}")]);
        }

        try
        {
            await LongCalls.RunAsync(context, cancellation => SendAsync(request, pages, context, cancellation));
        }
        catch (EventsRemovedException removed)
        {
            throw new GrpcException(GrpcStatusCode.OutOfRange, GrpcException.CompactedText)
            {
                Detail = removed.Message,
                ErrorCode = Client.ErrorCodes.Compacted,
            };
        }
    }

    public async ValueTask<IMessage?> ReceiveAsync(UnaryRequest message, UnaryCall call)
    {
        var request = message.Read(P.ReceiveRequest.Parser);
        if (request.Ticket != 0)
        {
            var holdMs = (long)limits.RedeliverAfter.TotalMilliseconds;
            var next = ReceiveNext.Of(request.Topic, request.Group, request.Member, request.Ticket, holdMs);
            var result = await topics.Calls.ExecuteAsync([next], call.RequestAborted);
            return ClientMessages.Of(TopicChangeTranslation.ToCore(result.Received));
        }

        var receive = new ReceiveEvents(request.Topic, request.Group, request.Member, request.Credit)
        {
            OnePerKey = request.OnePerKey,
            Rejoin = request.Rejoin,
            CreateAt = request.Create ? StartAt.First : null,
        };

        // Such calls are many and mostly short, so the caller's permissions are watched only once any have changed.
        var http = call.Http;
        var authChanged = http?.Features.Get<Caller>()?.WhenOutdated ?? auth.Current.WhenReplaced;
        var target = call.Target;
        using var ended = target.LinkToStop(call.RequestAborted);
        var wait = call.WaitOf(request.WaitMs);
        var receiving = topics.Calls.ReceiveAsync(receive, wait, ended.Token);
        if (http is not null && await Task.WhenAny(receiving, authChanged) != receiving)
        {
            await Task.WhenAny(gate.GuardStreamAsync(http, ended.Token), receiving);
            await ended.CancelAsync();
        }

        try
        {
            var response = ClientMessages.Of(await receiving);
            response.NoLeader = response.Events.Count == 0 && view.Member.Leader is null;
            return response;
        }
        catch (OperationCanceledException) when (!call.RequestAborted.IsCancellationRequested)
        {
            var reason = target.IsStopping || http is null ? "this node stops" : gate.WhyGuardEnded(http);
            throw GrpcErrors.Of(new() { Code = Machine.Wire.Failure.Types.Code.OutcomeUnknown, Message = $"{reason}: ask again" });
        }
    }

    public async ValueTask<IMessage?> AcknowledgeAsync(UnaryRequest message, UnaryCall call)
    {
        var request = message.Read(P.AcknowledgeRequest.Parser);
        var settle = new SettleEvents(
            request.Topic, request.Group, request.Member, request.Generation, Settlement.Acknowledge, request.Offsets);
        return new P.AcknowledgeResponse { NotHeld = { (await topics.Calls.ChangeAsync(settle, call.RequestAborted)).NotHeld } };
    }

    private async Task<StreamPage> ReadAsync(StreamQuery query, ReadDemand level, UnaryCall call)
    {
        var page = await topics.Calls.AskAsync<StreamPage>(query, level, call.RequestAborted);
        if (page.RequestsMissingThrough == 0)
        {
            return page;
        }

        var earlier = await earlierRequests.FindAsync(query, page.RequestsMissingThrough, MayWrite(query.Topic, call), call.RequestAborted);
        return page with { KnownRequests = [.. page.KnownRequests.Union(earlier)] };
    }

    private bool MayWrite(string topic, UnaryCall call) => call.Http is not { } http || gate.IsOpenTo(http)
        || gate.GrantsOf(http)?.Allow(Core.Auth.KeyAccess.Write, NamedPermissions.Named($"+topics/{topic}")) == true;

    /// <summary>Another log uses the same offsets for other events.</summary>
    private static Dictionary<string, KnownEvent> KnownIn(P.ReadStreamsRequest request, ulong logId) => request.Known
        .Where(each => each.LogId == logId).DistinctBy(each => each.Key)
        .ToDictionary(each => each.Key, each => new KnownEvent(each.Version, each.Offset));

    private static Method<TRequest, TResponse> MethodOf<TRequest, TResponse>(string name, MethodType type)
        where TRequest : IMessage<TRequest>, new()
        where TResponse : IMessage<TResponse>, new() =>
        new(type, TopicMethods.Service, name, MarshallerOf<TRequest>(), MarshallerOf<TResponse>());

    private static Marshaller<T> MarshallerOf<T>()
        where T : IMessage<T>, new()
    {
        var parser = new MessageParser<T>(() => new T());
        return Marshallers.Create<T>(
            (message, to) =>
            {
                to.SetPayloadLength(message.CalculateSize());
                message.WriteTo(to.GetBufferWriter());
                to.Complete();
            },
            from => parser.ParseFrom(from.PayloadAsReadOnlySequence()));
    }

    private async Task SendAsync(
        P.SubscribeRequest request, IServerStreamWriter<P.EventPage> pages, ServerCallContext context, CancellationToken cancellation)
    {
        var from = new Offset(request.FromOffset == 0 ? 1 : request.FromOffset);
        var (calls, first) = (topics.Calls, new EventsQuery(request.Topic, from, 1, 0) { SkipsRemoved = true });
        var kept = await calls.AskAsync<EventsResult>(first, Consistency.Local, cancellation);
        if (request.FromOffset > 0 && from < kept.First)
        {
            throw new EventsRemovedException(request.Topic, from, kept.First);
        }

        await pages.WriteAsync(new(), cancellation);
        using var memory = new SubscriberMemory(subscribers, context.GetHttpContext().Abort);
        List<long>? versions = request.TakesVersions ? [] : null;
        Func<ReadOnlyMemory<byte>, bool>? takesBatch = request.TakesBatches ? ClientMessages.MaySendAsStored : null;
        var skipsRemoved = request.FromOffset == 0;
        var read = request.Key != ""
            ? keys.PagesAsync(request.Topic, request.Key, from, skipsRemoved, memory, versions, cancellation)
            : topics.PagesAsync(request.Topic, from, skipsRemoved, cancellation, memory, takesBatch, versions);
        await foreach (var page in read)
        {
            if (request.Key != "" && !page.Any(each => each.Key == request.Key))
            {
                memory.Release();
                continue;
            }

            // In pieces, so that a slow client is not taken for one that stands still.
            var (piece, bytes) = (new P.EventPage(), 0);
            foreach (var (index, each) in page.Index())
            {
                if (!each.IsErased && (request.Key == "" || each.Key == request.Key))
                {
                    piece.Events.Add(ClientMessages.Of(each, delivery: 0));
                    piece.Events[^1].Version = versions?.ElementAtOrDefault(index) ?? 0;
                }

                if ((bytes += each.Data.Length) >= MemoryBudget.SmallBytes || ReferenceEquals(each, page[^1]))
                {
                    await pages.WriteAsync(piece, cancellation);
                    (piece, bytes) = (new(), 0);
                    memory.Moved();
                }
            }

            memory.Release();
        }
    }
}
