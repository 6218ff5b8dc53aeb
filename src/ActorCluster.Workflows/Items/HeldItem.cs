using ActorCluster.Client.Legacy.Values;

namespace ActorCluster.Workflows.Items;

/// <summary>One work item, from its arrival until the cluster has its response.</summary>
/// <param name="token">The completion token.</param>
/// <param name="defaults">The number that the cluster has stored with the item's instance.</param>
internal class HeldItem(string token, int defaults = 0)
{
    private static readonly AsyncLocal<HeldItem?> Ambient = new();

    /// <summary>The turn or the attempt whose code runs in this flow; null outside a worker of <c>AddWorkflows</c>.</summary>
    public static HeldItem? Current { get => Ambient.Value; set => Ambient.Value = value; }

    public string Token { get; protected set; } = token;

    public EarlierDefaults Earlier => new(defaults);
}
