using ActorCluster.Access;
using ActorCluster.Core.Auth;

namespace ActorCluster.Replicas;

/// <summary>The user of the dashboard, who sees only what they may read.</summary>
/// <param name="Grants">Null while authentication is off.</param>
internal sealed record Viewer(Grants? Grants)
{
    public static Viewer Unrestricted { get; } = new(Grants: null);

    /// <param name="resource">A name such as "+topics/orders". One that ends in a slash stands for all names with that prefix.</param>
    public bool MayRead(string resource)
    {
        if (Grants is null or { IsRoot: true })
        {
            return true;
        }

        var names = resource.EndsWith('/') ? NamedPermissions.AllUnder(resource) : NamedPermissions.Named(resource);
        return Grants.Allow(KeyAccess.Read, names);
    }

    public bool MayReadSome(string prefix) => Grants?.AllowReadingAny(NamedPermissions.AllUnder(prefix)) ?? true;

    public bool MaySee(Concern concern) => concern.Resource is null || MayRead(concern.Resource);
}
