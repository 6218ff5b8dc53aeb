using ActorCluster.Client.Hosting.Services;
using ActorCluster.Hosting;

namespace ActorCluster.Workflows.Items;

/// <summary>One work item, from its arrival until the cluster has its response. An entity's batch needs no subclass.</summary>
/// <param name="token">The completion token.</param>
/// <param name="release">The minor number of the release whose defaults the item's instance began with; 0 for those up to 0.9.</param>
internal class HeldItem(string token, int release = 0)
{
    private static readonly AsyncLocal<HeldItem?> Ambient = new();

    /// <summary>The turn or the attempt whose code runs in this flow; null outside a worker of <c>AddWorkflows</c>.</summary>
    public static HeldItem? Current { get => Ambient.Value; set => Ambient.Value = value; }

    public string Token => token;

    /// <summary>An instance keeps these, whatever the defaults of the host are now.</summary>
    public NewDefaults Defaults { get; } = new(release == 0 ? ReleaseDefaults.V0_9 : (ReleaseDefaults)release);

    /// <summary>Whether the instance began with the defaults of 0.10, or later ones.</summary>
    public bool HasNewDefaults => release > 0;
}
