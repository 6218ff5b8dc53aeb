namespace ActorCluster.Client.Values;

/// <summary>Decides what a host's client does with a call outside any <see cref="SpaceScope"/>. All its copies share one guard.</summary>
internal sealed class ScopeGuard
{
    public const string Advice = "Enter one with UseSpaces or SpaceScope.Enter, or name the space with InSpace. "
        + "A scope that an async method enters ends when that method returns";

    private Action? _warn;

    public bool IsRequired { get; set; }

    public void WarnOnce(Action warn) => _warn = warn;

    /// <exception cref="MissingScopeException">The caller has no scope, and needs one.</exception>
    public void Check()
    {
        if ((!IsRequired && _warn is null) || SpaceScope.Active is not null)
        {
            return;
        }

        if (IsRequired)
        {
            throw new MissingScopeException("a call to the cluster");
        }

        Interlocked.Exchange(ref _warn, null)?.Invoke();
    }
}

internal sealed class MissingScopeException(string subject)
    : InvalidOperationException($"{subject} needs a SpaceScope. {ScopeGuard.Advice}");
