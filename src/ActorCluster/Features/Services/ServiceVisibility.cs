using ActorCluster.Core.Services;

namespace ActorCluster.Services;

/// <summary>Decides who sees a service, with its instances, its names and its contract.</summary>
internal static class ServiceVisibility
{
    public const string Prefix = "+services/";

    /// <summary>A viewer needs the service's own permission, or may read all the topics and workflows in which it has a name.</summary>
    public static bool MaySee(this Viewer viewer, string service, IReadOnlyList<ServedName> names) =>
        viewer.MayRead(Prefix + service) || (names.Count > 0 && names.All(name => viewer.MayRead(ResourceOf(name))));

    private static string ResourceOf(ServedName name) => name.Kind switch
    {
        NameKind.Group => $"+topics/{name.Scope}",
        NameKind.Topic => $"+topics/{name.Name}",
        NameKind.Schedule => $"+schedules/{name.Name}",
        _ => "+workflows/",
    };
}
