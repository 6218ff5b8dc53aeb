using System.Globalization;
using System.Text.Json;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Commits;
using ActorCluster.Workflows.Commits;
using ActorCluster.Workflows.Failures;
using ActorCluster.Workflows.Items;
using ActorCluster.Workflows.Limits;
using ActorCluster.Workflows.Transport;
using ActorCluster.Workflows.Values;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Grpc.Core.Interceptors;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Worker;

/// <summary>
/// Stands between the application's interceptors and the cluster. It declares the worker, holds each item that arrives, and runs a turn's
/// checks and decisions before it sends the turn. <see cref="TicketInterceptor"/> shows a turn's whole way.
/// </summary>
/// <param name="channel">The calls to the cluster.</param>
/// <param name="work">The worker's items.</param>
/// <param name="newestVersion">The newest version of the tasks that have none of their own; null if the worker serves any.</param>
/// <param name="hostStopping">Activities may observe this before the worker begins to stop.</param>
internal sealed class WorkerInterceptor(ClusterChannel channel, HeldWork work, Func<string?> newestVersion, CancellationToken hostStopping)
    : Interceptor
{
    /// <summary>A node reads no larger message, so it could not tell the workflow.</summary>
    private const int MaxResponseBytes = 64 << 20;

    private readonly P.TaskHubSidecarService.TaskHubSidecarServiceClient _hub = new(channel.Invoker);
    private readonly FollowingTurns _following = new();

    /// <summary>Those of the current stream.</summary>
    private volatile EarlyTurns? _early;

    /// <summary>About how much of the heap the histories and live executions of long instances may take.</summary>
    public static long MaxCachedBytes => Math.Min(256 << 20, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8);

    public required DeclaredLimits Limits { get; init; }

    public required WorkerConnection Connection { get; init; }

    public required ResponseReview Review { get; init; }

    public required Waits.StreamLooks Looks { get; init; }

    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncServerStreamingCallContinuation<TRequest, TResponse> continuation)
    {
        if (request is not P.GetWorkItemsRequest limits)
        {
            return continuation(request, context);
        }

        Metadata headers = [.. context.Options.Headers ?? [], new(WorkerProtocol.ReportsHeader, "true")];
        headers.Add(WorkerProtocol.TurnNote, MaxCachedBytes.ToString(CultureInfo.InvariantCulture));
        if (newestVersion() is { } version)
        {
            headers.Add(WorkerProtocol.NewestVersionHeader, "v" + Uri.EscapeDataString(version));
        }

        if (Limits.ToHeader() is { } declared)
        {
            headers.Add(WorkerProtocol.LimitsHeader, declared);
        }

        if (Limits.ToBreakersHeader() is { } breakers)
        {
            headers.Add(WorkerProtocol.BreakersHeader, breakers);
        }

        // The default encoder writes only ASCII, as a header needs.
        headers.Add(WorkerProtocol.ServiceHeader, JsonSerializer.Serialize(Connection.Identity, JsonSerializerOptions.Web));

        var call = continuation(request, new(context.Method, context.Host, context.Options.WithHeaders(headers)));
        var ending = work.Stopped.Token.Register(call.Dispose);
        var stream = (IAsyncStreamReader<P.WorkItem>)call.ResponseStream;
        var feed = new TurnFeed(stream, limits.MaxConcurrentOrchestrationWorkItems, TimeProvider.System, channel.Calls?.Time);
        _early = feed.Early;
        var leave = channel.Calls is { } calls ? LocalWorkers.Of(calls).Add(calls.Space, start => RunFirstTurnAsync(feed, start)) : null;
        object items = new ItemReader(feed, work, GiveBackAsync) { Connection = Connection };
        return new((IAsyncStreamReader<TResponse>)items, call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, () =>
        {
            work.Stream = "";
            leave?.Invoke();
            ending.Dispose();
            call.Dispose();
        });
    }

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
    {
        if (HeldWork.TokenOf(request) is not { } token)
        {
            return request is Empty ? FrequentCalls.CallOf(GreetAsync()) : continuation(request, context);
        }

        return FrequentCalls.CallOf(RespondAsync());

        async Task<TResponse> SendAsync()
        {
            using var call = continuation(request, context);
            return await call.ResponseAsync.ConfigureAwait(false);
        }

        // The SDK calls Hello before each stream, and a wrong login already fails there.
        async Task<TResponse> GreetAsync()
        {
            try
            {
                await Connection.WhenAllowed.WaitAsync(context.Options.CancellationToken).ConfigureAwait(false);
                return await SendAsync().ConfigureAwait(false);
            }
            catch (RpcException failure)
            {
                Connection.NoteFailure(failure);
                throw;
            }
        }

        async Task<TResponse> RespondAsync()
        {
            try
            {
                if (request is P.ActivityResponse result)
                {
                    await CompleteAsync(result, context.Options).ConfigureAwait(false);
                }
                else if (request is P.OrchestratorResponse response && work.Find(token) is RunningTurn turn)
                {
                    await CompleteAsync(turn, response, SendAsync, context.Options).ConfigureAwait(false);
                }
                else if (!EarlyTurns.IsEarly(token))
                {
                    Review.Review(work.Find(token) as RunningBatch, request as P.EntityBatchResult);
                    await SendAsync().ConfigureAwait(false);
                }
            }
            catch (RpcException late) when (late.StatusCode == StatusCode.NotFound)
            {
                // A timeout or a cancel has overtaken the item. The SDK would log that as an unexpected error.
            }
            finally
            {
                _early?.End(token, response: null);
            }

            return Activator.CreateInstance<TResponse>(); // The protocol's answers to responses are empty.
        }
    }

    private async Task<FirstTurn?> RunFirstTurnAsync(TurnFeed feed, WorkflowStart start)
    {
        var stream = work.Stream;
        var turn = stream == "" || work.IsStopping ? null : await feed.First.RunAsync(start).ConfigureAwait(false);
        turn?.Stream = stream;
        return turn;
    }

    /// <summary>An early turn must not hold back its activity's result. If it would have to wait, an ordinary turn follows.</summary>
    private async Task CompleteAsync(RunningTurn turn, P.OrchestratorResponse response, Func<Task> send, CallOptions options)
    {
        if (EarlyTurns.IsFollower(turn.Token))
        {
            EndFollower(turn, response);
            return;
        }

        if (turn.Live is { IsDeclined: true })
        {
            await _hub.AbandonTaskOrchestratorWorkItemAsync(new() { CompletionToken = turn.Token }, options).ConfigureAwait(false);
            return;
        }

        Review.Review(turn, response, work.Stalls);
        var isEarly = EarlyTurns.IsEarly(turn.Token);
        var cancellation = options.CancellationToken;
        using var decisions = channel.Calls is null ? null : new TurnDecisions(turn, response, Review, Looks, channel.Calls, cancellation);
        var isDecided = true;
        if (decisions is not null)
        {
            await CommitSteps.RunAsync(turn, response, channel.Calls!, cancellation).ConfigureAwait(false);
            isDecided = await decisions.TryRunAsync(mayWait: !isEarly).ConfigureAwait(false);
        }

        var early = EarlyTurnsFor(options);
        var responses = new TurnResponses(response);
        if (early is not null && decisions?.OnlyCommit is var (commit, result))
        {
            responses = new(response, await _following.RunAfterAsync(early, turn, commit, result).ConfigureAwait(false));
        }

        _early?.End(turn.Token, isDecided ? responses : null);
        if (isEarly)
        {
            return;
        }

        turn.Live?.Release();
        if (responses.Following is null
            || !await EarlyResults.TrySendAsync(channel.Invoker, early!, new(), responses, options).ConfigureAwait(false))
        {
            await send().ConfigureAwait(false);
        }
    }

    /// <summary>The commit before the turn is not stored yet, so a failure after it is neither logged nor sent.</summary>
    private void EndFollower(RunningTurn turn, P.OrchestratorResponse response)
    {
        // Code that ends must withdraw its open waits for states, which only an ordinary turn can do.
        turn.Waits.AddLooks(turn.Request, response);
        if (FollowingTurns.IsPlain(turn, response))
        {
            Review.Review(turn, response, work.Stalls);
        }

        _early?.End(turn.Token, new(response) { IsPlain = FollowingTurns.IsPlain(turn, response) });
    }

    /// <summary>Null if a response must go alone. Headers that the application has added are meant for the SDK's own method.</summary>
    private EarlyTurns? EarlyTurnsFor(CallOptions options) =>
        !work.IsStopping && options.Headers is not { Count: > 0 } && _early is { AreRefused: false } early ? early : null;

    private async Task CompleteAsync(P.ActivityResponse result, CallOptions options)
    {
        if (result.CalculateSize() is > MaxResponseBytes and var bytes)
        {
            var message = $"bytes in the activity's result or failure: {bytes}; see actorcluster.workflows.max-payload-bytes";
            result.Result = null;
            result.FailureDetails = new() { ErrorType = "LimitExceeded", ErrorMessage = message, IsNonRetriable = true };
        }

        if (result.FailureDetails is { } failure && IsCausedByStop(failure))
        {
            var request = new P.AbandonActivityTaskRequest { CompletionToken = result.CompletionToken };
            await _hub.AbandonTaskActivityWorkItemAsync(request, options).ConfigureAwait(false);
            return;
        }

        Review.Review(work.Find(result.CompletionToken) as RunningActivity, result);
        var early = EarlyTurnsFor(options);
        if (early is null || !await EarlyResults.TrySendAsync(channel.Invoker, early, result, options).ConfigureAwait(false))
        {
            await _hub.CompleteActivityTaskAsync(result, options).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// A drain can make an activity fail in any way. Before it, the stop can only cancel an activity that observes the host's token. A
    /// cancellation with another cause, such as the timeout of an <see cref="HttpClient"/>, counts as any other failure does.
    /// </summary>
    private bool IsCausedByStop(P.TaskFailureDetails failure) =>
        work.IsStopping || (hostStopping.IsCancellationRequested && IsCancellation(failure));

    private static bool IsCancellation(P.TaskFailureDetails failure) =>
        (failure.ErrorType == typeof(OperationCanceledException).FullName || failure.ErrorType == typeof(TaskCanceledException).FullName)
        && failure.InnerFailure?.ErrorType != typeof(TimeoutException).FullName;

    /// <summary>If this fails, the report that the worker has stopped gives the item back, or else the end of its stream.</summary>
    private async Task GiveBackAsync(P.WorkItem item)
    {
        var token = item.CompletionToken;
        _early?.End(token, response: null);
        if (EarlyTurns.IsEarly(token))
        {
            return;
        }

        Task call = item.RequestCase switch
        {
            P.WorkItem.RequestOneofCase.ActivityRequest =>
                _hub.AbandonTaskActivityWorkItemAsync(new() { CompletionToken = token }).ResponseAsync,
            P.WorkItem.RequestOneofCase.OrchestratorRequest =>
                _hub.AbandonTaskOrchestratorWorkItemAsync(new() { CompletionToken = token }).ResponseAsync,
            _ => _hub.AbandonTaskEntityWorkItemAsync(new() { CompletionToken = token }).ResponseAsync,
        };
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
