using ActorCluster.AkkaPlugins.Connections;

namespace ActorCluster.AkkaPlugins.Leases;

/// <summary>
/// One unbroken time of holding a lease. It counts from before the request, and the nodes count from after it, so it ends here first.
/// Once it has run out, neither a late renewal nor a change of the clock brings it back.
/// </summary>
internal sealed class Holding(long token, Moment askedAt, TimeSpan lasts, Action<Exception>? lost)
{
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _ended = new();
    private Moment _askedAt = askedAt;
    private Action<Exception>? _lost = lost;
    private bool _isEnded;
    private bool _hasRunOut;

    public long Token => token;

    public CancellationToken Ended => _ended.Token;

    public bool IsValid => Left > TimeSpan.Zero;

    public TimeSpan Left
    {
        get
        {
            lock (_gate)
            {
                var age = _askedAt.Age;
                _hasRunOut |= age >= lasts;
                return _isEnded || _hasRunOut ? TimeSpan.Zero : lasts - age;
            }
        }
    }

    public void Renewed(Moment askedAt)
    {
        lock (_gate)
        {
            _askedAt = IsValid ? askedAt : _askedAt;
        }
    }

    /// <summary>The holder acquires it again. A new callback replaces the old one.</summary>
    public bool TryReenter(Action<Exception>? callback)
    {
        lock (_gate)
        {
            var isValid = IsValid;
            _lost = isValid ? callback ?? _lost : _lost;
            return isValid;
        }
    }

    /// <returns>False if it has ended before.</returns>
    public bool TryEnd(out Action<Exception>? callback)
    {
        lock (_gate)
        {
            callback = _lost;
            if (_isEnded)
            {
                return false;
            }

            _isEnded = true;
        }

        _ended.Cancel();
        return true;
    }
}
