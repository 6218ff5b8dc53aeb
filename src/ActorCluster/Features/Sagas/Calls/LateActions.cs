using ActorCluster.Core;
using ActorCluster.Core.Sagas;

namespace ActorCluster.Sagas.Calls;

/// <summary>Another member's term and <see cref="RunningActions"/>. The IDs are null if it has not answered.</summary>
internal sealed record MemberActions(NodeId Member, long Term, IReadOnlySet<ulong>? Ids);

/// <summary>A compensation was not called. It is retried like a failed one, so a hung action leaves its saga stuck at last.</summary>
internal sealed class ActionStillRunningException(string place) : Exception(Waits + place)
{
    /// <summary>Stored histories hold this text, so it must not change.</summary>
    public const string Waits = "waits for the action, which is still running ";
}

/// <summary>
/// For one term, holds a compensation back while its action still runs here or at a former leader: a refund that overtakes its charge finds
/// nothing to undo. A member that stays silent counts as dead: see <see cref="OvertakenActions"/>. Safe for use by many threads.
/// </summary>
internal sealed class LateActions(RunningActions own, Func<Task<MemberActions[]>> askMembers, long term, TimeProvider time)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>Enough for an action that obeys its token. After that the history says why the saga waits.</summary>
    private static readonly TimeSpan FirstWait = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LaterWait = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan DeadAfter = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly long _inheritedUntilUnixMs = time.GetUtcNow().ToUnixTimeMilliseconds() + EarlierCalls.ClocksDifferByMs;
    private Task<Survey> _survey = Task.FromResult(new Survey([], DateTimeOffset.MinValue));
    private volatile OvertakenActions? _afterTerm;

    /// <summary>From now on another leader may compensate the actions of this term.</summary>
    public void EndTerm(OvertakenActions overtaken) => _afterTerm = overtaken;

    /// <summary>An action's result, once no compensation can have missed it. One that obeys its token at once has ended in time.</summary>
    public async Task<string> SettledAsync(SagaState saga, Task<string> action)
    {
        try
        {
            return await action;
        }
        finally
        {
            if (_afterTerm is { } overtaken && !(action.IsCanceled && time.GetUtcNow() - overtaken.Since < FirstWait))
            {
                await overtaken.SettleAsync(saga);
            }
        }
    }

    /// <summary>Waits until no action of the saga's current step runs, and returns whether one did.</summary>
    /// <exception cref="ActionStillRunningException">One has not returned within the time of this attempt.</exception>
    public async Task<bool> WaitAsync(SagaState saga, CancellationToken token)
    {
        var (id, hasWaited) = (RunningActions.IdOf(saga), false);
        var until = time.GetUtcNow() + (saga.Attempt == 1 ? FirstWait : LaterWait);
        while (await PlaceOfAsync(id, mayBeInherited: saga.StartedUnixMs <= _inheritedUntilUnixMs) is { } place)
        {
            if (time.GetUtcNow() >= until)
            {
                throw new ActionStillRunningException(place);
            }

            hasWaited = true;
            await Task.Delay(LookEvery, time, token);
        }

        return hasWaited;
    }

    /// <summary>Where an action runs; null if nowhere.</summary>
    public async Task<string?> PlaceOfAsync(ulong id, bool mayBeInherited)
    {
        if (own.Contains(id))
        {
            return "at the leader";
        }

        var busy = mayBeInherited ? (await SurveyAsync()).Busy : [];
        return busy.Where(each => each.Actions.Ids!.Contains(id)).Select(each => $"at {each.Actions.Member}").FirstOrDefault();
    }

    private Task<Survey> SurveyAsync()
    {
        lock (_gate)
        {
            var last = _survey.IsCompletedSuccessfully ? _survey.Result : null;
            return !_survey.IsCompleted || last?.ValidUntil > time.GetUtcNow() ? _survey : _survey = AskAsync(last?.Busy ?? []);
        }
    }

    private async Task<Survey> AskAsync(IReadOnlyList<Heard> earlier)
    {
        var members = await askMembers();
        var now = time.GetUtcNow();
        var silent = members.Where(each => each.Ids is null).Select(each => each.Member).ToList();
        Heard[] busy =
        [
            .. members.Where(each => each.Ids is { Count: > 0 }).Select(each => new Heard(each, now)),
            .. earlier.Where(each => silent.Contains(each.Actions.Member) && now - each.At < DeadAfter),
        ];

        // A member that knows of this term begins no further action. Asking a silent one takes long, so that is done seldom.
        var mayChange = busy.Length > 0 || members.Any(each => each.Ids is not null && each.Term < term);
        return new Survey(busy, mayChange ? now + LookEvery : silent.Count > 0 ? now + DeadAfter : DateTimeOffset.MaxValue);
    }

    private sealed record Heard(MemberActions Actions, DateTimeOffset At);

    private sealed record Survey(IReadOnlyList<Heard> Busy, DateTimeOffset ValidUntil);
}
