using ActorCluster.Client;
using ActorCluster.Client.Values;

namespace ActorCluster.EntityFrameworkCore.Tables;

/// <summary>Chooses the space for a call to an outbox or a projection.</summary>
/// <param name="cluster">The host's client.</param>
/// <param name="served">The spaces of the registration; null for the client's own.</param>
internal sealed class SpaceRule(HostCluster cluster, SpacePattern? served)
{
    /// <summary>The space of the host's client. Its rows have no space in their names.</summary>
    public string Own { get; } = cluster.Client?.Calls.OwnSpace ?? SpaceScope.Default;

    public bool ServesCaller => served?.Matches(CallersSpace) ?? CallersSpace == Own;

    private string CallersSpace => SpaceScope.Current ?? served?.OnlyName ?? Own;

    /// <summary>The caller's space; null if the registration has no pattern.</summary>
    /// <param name="subject">What is called, for the error.</param>
    /// <exception cref="InvalidOperationException">The caller's space is not served.</exception>
    public string? Choose(string subject)
    {
        if (served is { OnlyName: null })
        {
            cluster.Client?.Calls.Guard.Check();
        }

        var space = CallersSpace;
        if (!ServesCaller)
        {
            throw new InvalidOperationException(
                $"{subject} serves '{served?.ToString() ?? Own}', but is called in space '{space}': "
                + "enter the right SpaceScope, or name the spaces in its registration");
        }

        return served is null ? null : space;
    }
}
