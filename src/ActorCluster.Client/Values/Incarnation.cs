using System.Globalization;

namespace ActorCluster.Client.Values;

/// <summary>Tells apart the spaces that have had one name.</summary>
/// <param name="Cluster">The cluster's ID.</param>
/// <param name="TenantSinceUnixMs">When the name passed to this tenant; 0 for its first one. A recovery keeps the tenant.</param>
/// <param name="Group">Changes with each creation, restore and rebuild. In a request, 0 accepts any group of the tenant.</param>
internal sealed record Incarnation(ulong Cluster, long TenantSinceUnixMs, ulong Group)
{
    /// <summary>In a request, the incarnation that it needs, or <see cref="Any"/>. The response then names the present one.</summary>
    public const string Header = "actorcluster-incarnation";

    public const string Any = "*";

    /// <summary>Ends the error for a request that needs an earlier incarnation.</summary>
    public const string Replaced = "was deleted, restored or rebuilt since this work began or its data was loaded";

    /// <exception cref="FormatException">The string is not a result of <see cref="ToString"/>.</exception>
    public static Incarnation Parse(string text)
    {
        if (text.Split('-') is [var first, var second, var third]
            && TryParse(first, out var cluster) && TryParse(second, out var since) && TryParse(third, out var group))
        {
            return new(cluster, (long)since, group);
        }

        throw new FormatException($"the header {Header} must be '{Any}', or a value from an earlier response");
    }

    /// <summary>Whether a request that needs this incarnation may reach another. Work may also call a different cluster.</summary>
    public bool Allows(Incarnation present) =>
        Cluster != present.Cluster || (TenantSinceUnixMs == present.TenantSinceUnixMs && (Group == 0 || Group == present.Group));

    public override string ToString() => $"{Cluster:x}-{TenantSinceUnixMs:x}-{Group:x}";

    private static bool TryParse(string text, out ulong number) =>
        ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out number);
}
