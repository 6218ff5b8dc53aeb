using System.Collections.Concurrent;
using System.Threading.Channels;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using P = Microsoft.DurableTask.Protobuf;

namespace ActorCluster.Workflows.Worker;

/// <summary>What a worker has made of a turn.</summary>
/// <param name="Turn">The response.</param>
/// <param name="Following">The response to the turn after its decision; null for none. See <see cref="FollowingTurns"/>.</param>
internal sealed record TurnResponses(P.OrchestratorResponse Turn, P.OrchestratorResponse? Following = null)
{
    /// <summary>For a turn after a decision: see <see cref="FollowingTurns.IsPlain"/>.</summary>
    public bool IsPlain { get; init; }
}

/// <summary>The response to an early turn, the history that the node has named for it, and the time that its code has seen.</summary>
internal sealed record EarlyResponse(TurnResponses Responses, ByteString Basis, long UnixMs);

/// <summary>
/// Runs the turn after an activity before the activity's result is sent, so that both take one call and one log entry. Giving up is
/// always safe: the result then goes alone, and the cluster hands out an ordinary turn. Thread-safe.
/// </summary>
/// <param name="sdk">The items that the SDK reads.</param>
/// <param name="maxTurns">How many turns may run at once, early and ordinary ones together.</param>
/// <param name="time">Real time, as activities use it.</param>
internal sealed class EarlyTurns(ChannelWriter<P.WorkItem> sdk, int maxTurns, TimeProvider time)
{
    /// <summary>A longer activity gains little, and its result is too costly to hold back.</summary>
    private static readonly TimeSpan MaxActivityTime = TimeSpan.FromSeconds(1);

    /// <summary>How long a result waits for its turn.</summary>
    private static readonly TimeSpan MaxTurnTime = TimeSpan.FromMilliseconds(250);

    /// <summary>How long the turn keeps its slot after that. It may hang, and the leases of the turns behind it run out.</summary>
    private static readonly TimeSpan MaxOverdueTime = TimeSpan.FromSeconds(5);

    private const string TokenPrefix = "early-";
    private const string FollowerPrefix = TokenPrefix + "following-";

    /// <summary>By the activity's completion token.</summary>
    private readonly ConcurrentDictionary<string, Prepared> _prepared = [];
    private readonly Dictionary<string, Running> _running = [];
    private readonly HashSet<string> _ordinary = [];
    private readonly Queue<P.WorkItem> _waiting = [];
    private readonly Lock _lock = new();

    /// <summary>Whether a node has refused the method that takes early turns, so that this stream runs no more.</summary>
    public bool AreRefused { get; set; }

    private bool HasFreeSlot => _running.Count + _ordinary.Count < maxTurns;

    /// <summary>No node knows such a token.</summary>
    public static bool IsEarly(string token) => token.StartsWith(TokenPrefix, StringComparison.Ordinal);

    /// <summary>The token of the item whose response takes a turn to the cluster: for an early turn, that of its activity.</summary>
    public static string CarrierOf(string token) => IsEarly(token) ? token[TokenPrefix.Length..] : token;

    /// <summary>The token of a turn that depends on a commit which is not stored yet: a turn's decision, or a start.</summary>
    public static string FollowerOf(string token) => FollowerPrefix + token;

    public static bool IsFollower(string token) => token.StartsWith(FollowerPrefix, StringComparison.Ordinal);

    /// <summary>A step's result in the turn that begins with an event. The code must see what later replays will: UTF-8.</summary>
    public static P.HistoryEvent ResultAt(P.HistoryEvent start, int step, string? result) => new()
    {
        EventId = start.EventId,
        Timestamp = start.Timestamp,
        TaskCompleted = new() { TaskScheduledId = step, Result = result is null ? null : ByteString.CopyFromUtf8(result).ToStringUtf8() },
    };

    public void Prepare(P.WorkItem turn, ByteString basis) =>
        _prepared[turn.CompletionToken] = new(turn.OrchestratorRequest, basis, time.GetTimestamp());

    public void ForgetExpired()
    {
        foreach (var expired in _prepared.Where(each => time.GetElapsedTime(each.Value.ReceivedAt) > MaxActivityTime))
        {
            _prepared.TryRemove(expired);
        }
    }

    /// <summary>Runs an ordinary turn. The node does not know of early ones, so the turn waits if they have taken its slot.</summary>
    public void Admit(P.WorkItem turn)
    {
        lock (_lock)
        {
            _waiting.Enqueue(turn);
        }

        PassWaiting(needsSlot: true);
    }

    /// <summary>The stream has ended. The turns that wait still have their leases, so they run now.</summary>
    public void Close()
    {
        PassWaiting(needsSlot: false);
        sdk.Complete();
    }

    /// <summary>Returns null if the activity has no early turn, or the turn has not responded in time.</summary>
    public async Task<EarlyResponse?> RunAfterAsync(P.ActivityResponse result)
    {
        if (!_prepared.TryRemove(result.CompletionToken, out var prepared) || result.FailureDetails is not null || AreRefused)
        {
            return null;
        }

        var elapsed = time.GetElapsedTime(prepared.ReceivedAt);
        if (elapsed > MaxActivityTime)
        {
            return null;
        }

        // The code must see what later replays will: whole milliseconds.
        var start = prepared.Turn.NewEvents[0];
        var unixMs = (start.Timestamp.ToDateTimeOffset() + elapsed).ToUnixTimeMilliseconds();
        start.Timestamp = Timestamp.FromDateTimeOffset(DateTimeOffset.FromUnixTimeMilliseconds(unixMs));
        prepared.Turn.NewEvents.Add(ResultAt(start, result.TaskId, result.Result));
        var responses = await RunAsync(TokenPrefix + result.CompletionToken, prepared.Turn).ConfigureAwait(false);
        return responses is null ? null : new(responses, prepared.Basis, unixMs);
    }

    /// <summary>Runs a turn that no node has handed out. Returns null if no slot is free, or the turn has not responded in time.</summary>
    public Task<TurnResponses?> RunAsync(string token, P.OrchestratorRequest turn)
    {
        var responses = TryBegin(token);
        if (responses is not null && !sdk.TryWrite(new() { CompletionToken = token, OrchestratorRequest = turn }))
        {
            End(token, response: null);
        }

        return responses ?? Task.FromResult<TurnResponses?>(null);
    }

    /// <summary>Notes the end of any item. The response is null unless the item is a turn that has run.</summary>
    public void End(string token, TurnResponses? response)
    {
        Running? early;
        lock (_lock)
        {
            _ordinary.Remove(token);
            _running.Remove(token, out early);
        }

        _prepared.TryRemove(token, out _);
        PassWaiting(needsSlot: true);
        early?.Timer.Dispose();
        early?.Response.TrySetResult(response);
    }

    private void PassWaiting(bool needsSlot)
    {
        while (TakeWaiting(needsSlot) is { } turn)
        {
            sdk.TryWrite(turn);
        }
    }

    private P.WorkItem? TakeWaiting(bool needsSlot)
    {
        lock (_lock)
        {
            // Without early turns, the node's count holds.
            var mustWait = needsSlot && _running.Count > 0 && !HasFreeSlot;
            if (mustWait || !_waiting.TryDequeue(out var turn))
            {
                return null;
            }

            _ordinary.Add(turn.CompletionToken);
            return turn;
        }
    }

    private Task<TurnResponses?>? TryBegin(string token)
    {
        lock (_lock)
        {
            if (!HasFreeSlot || _waiting.Count > 0)
            {
                return null;
            }

            var response = new TaskCompletionSource<TurnResponses?>();
            _running[token] = new(response, time.CreateTimer(_ => GiveUp(token, response), null, MaxTurnTime, MaxOverdueTime));
            return response.Task;
        }
    }

    /// <summary>The first call lets the result go alone, and the second frees the slot.</summary>
    private void GiveUp(string token, TaskCompletionSource<TurnResponses?> response)
    {
        if (!response.TrySetResult(null))
        {
            End(token, response: null);
        }
    }

    private sealed record Running(TaskCompletionSource<TurnResponses?> Response, ITimer Timer);

    private sealed record Prepared(P.OrchestratorRequest Turn, ByteString Basis, long ReceivedAt);
}
