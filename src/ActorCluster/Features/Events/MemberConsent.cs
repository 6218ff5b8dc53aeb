namespace ActorCluster.Events;

/// <summary>
/// Remembers whether all members of the cluster can apply a new kind of operation, and asks again now and then until they can. Asking
/// takes long while a member is down, so it runs beside the callers. Safe for use by many threads at once.
/// </summary>
internal sealed class MemberConsent(Func<Task<bool>> ask, TimeProvider time)
{
    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private Task<bool>? _first;
    private Task<bool>? _latest;
    private long _askedAt;

    /// <summary>The answer so far, without asking.</summary>
    public bool IsGiven => _latest is { IsCompletedSuccessfully: true, Result: true };

    /// <summary>The answer so far. With <paramref name="awaitsFirstAnswer"/>, it is false only after the members were asked once.</summary>
    public async ValueTask<bool> IsGivenAsync(bool awaitsFirstAnswer, CancellationToken cancellationToken)
    {
        if (IsGiven)
        {
            return true;
        }

        lock (_gate)
        {
            if (_latest is null || (_latest.IsCompleted && !IsGiven && time.GetElapsedTime(_askedAt) >= AskAgainAfter))
            {
                (_askedAt, _latest) = (time.GetTimestamp(), ask());
                _first ??= _latest;
            }
        }

        if (awaitsFirstAnswer && _first is { IsCompleted: false })
        {
            await _first.WaitAsync(cancellationToken);
        }

        return IsGiven;
    }
}
