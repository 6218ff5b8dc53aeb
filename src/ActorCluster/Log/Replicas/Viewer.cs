using System.Text;
using ActorCluster.Access;
using ActorCluster.Core.Auth;

namespace ActorCluster.Replicas;

/// <summary>The user of the dashboard or of a list, who sees only what they may read.</summary>
/// <param name="Grants">Null while authentication is off.</param>
internal sealed record Viewer(Grants? Grants)
{
    public static Viewer Unrestricted { get; } = new(Grants: null);

    public static Viewer Anonymous { get; } = new(new Grants(AuthState.Empty, new(default, 0, AuthUser.NoRoles)));

    /// <summary>Whether the viewer may read the metrics, and so the warnings, the breakers and the rates of requests.</summary>
    public bool Monitors => MayRead(NamedPermissions.Metrics);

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

    public bool MayReadTopic(string topic) => MayRead($"+topics/{topic}");

    /// <summary>The names under a prefix that the viewer's permissions name one by one; empty for one who may read all of them.</summary>
    public List<string> NamesUnder(string prefix) => MayRead(prefix) ? [] :
    [
        .. from range in Grants!.Readable
           let name = Encoding.UTF8.GetString(range.Key.Span)
           where name.StartsWith(prefix, StringComparison.Ordinal) && Encoding.UTF8.GetString(range.End.Span) == name + '\0'
           select name[prefix.Length..],
    ];

    public bool MayReadSome(string prefix) => Grants?.AllowReadingAny(NamedPermissions.AllUnder(prefix)) ?? true;

    public bool MaySee(Concern concern) => Monitors || (concern.Resource is { } resource && MayRead(resource));

    /// <summary>Warnings name topics, groups and services. Other viewers learn only that there are some.</summary>
    public IReadOnlyList<string> Shown(IReadOnlyList<string> warnings) => Monitors || warnings.Count == 0
        ? warnings
        : [$"showing {PlainText.Count(warnings.Count, "warning", "warnings")} needs read permission for '{NamedPermissions.Metrics}'"];
}
