namespace ActorCluster.Client.Values;

/// <summary>Decides what a host's client does with a call outside any <see cref="SpaceScope"/>. All its copies share one guard.</summary>
internal sealed class ScopeGuard
{
    public const string Advice = "Enter one with UseSpaces or SpaceScope.Enter, or name the space with InSpace. "
        + "A scope that an async method enters ends when that method returns";

    public bool IsRequired { get; set; }

    /// <exception cref="MissingScopeException">The caller has no scope, and needs one.</exception>
    public void Check()
    {
        if (IsRequired && SpaceScope.Active is null)
        {
            throw new MissingScopeException("a call to the cluster");
        }
    }

    /// <exception cref="InvalidOperationException">The caller is in a tenant's scope.</exception>
    public void CheckBesideSpaces()
    {
        if (IsRequired && SpaceScope.Current is { } space and not SpaceScope.Default)
        {
            throw new InvalidOperationException(
                $"registers and shared data belong to the whole cluster, and not to space '{space}'. If all tenants are meant to share "
                + "them, use the Registers or Shared of cluster.InSpace(\"default\"). Otherwise use keys");
        }
    }
}

internal sealed class MissingScopeException(string subject)
    : InvalidOperationException($"{subject} needs a SpaceScope. {ScopeGuard.Advice}");
