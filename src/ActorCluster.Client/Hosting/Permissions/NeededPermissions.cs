using ActorCluster.Client.Administration;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Client.Hosting.Permissions;

/// <summary>Collects the permissions that a host's registrations need. That makes no call to the cluster.</summary>
internal sealed class NeededPermissions
{
    private readonly List<Need> _needs = [];

    public static void Add(IServiceCollection services, Action<IServiceProvider, NeededPermissions> describe) =>
        services.AddSingleton(new Registration(describe));

    public static NeededPermissions Of(IServiceProvider host)
    {
        var needed = new NeededPermissions();
        foreach (var registration in host.GetServices<Registration>())
        {
            registration.Describe(host, needed);
        }

        return needed;
    }

    /// <summary>For background work.</summary>
    /// <param name="access">What it does.</param>
    /// <param name="name">To what. A last <c>*</c> stands for every ending.</param>
    /// <param name="spaces">Where it runs; null for the space of the host's client.</param>
    /// <param name="isRequired">False if the work can do without it, or is itself unaccepted without it.</param>
    public void ForWork(PermittedAccess access, string name, SpacePattern? spaces, bool isRequired = true) =>
        _needs.Add(new(access, name, spaces, IsWork: true) { Required = isRequired ? access : null });

    /// <summary>For calls, which can come from every space in which the host works.</summary>
    /// <param name="access">What the calls may do.</param>
    /// <param name="name">To what.</param>
    /// <param name="required">The part of that without which no program has a use for the registration; null for none.</param>
    public void ForCalls(PermittedAccess access, string name, PermittedAccess? required) =>
        _needs.Add(new(access, name, Spaces: null, IsWork: false) { Required = required });

    /// <summary>Those without which an instance is not ready. Only the application's code knows the space of a call.</summary>
    public IEnumerable<RequiredPermission> Required() => _needs.Where(need => need.Required is not null)
        .Select(need => new RequiredPermission(WordOf(need.Required!.Value), need.Name, need.IsWork ? need.Spaces?.ToString() : "*"))
        .Distinct();

    /// <summary>The lines that <c>actorcluster role grant</c> reads.</summary>
    /// <param name="service">The service's name, if it has one.</param>
    /// <param name="ownSpace">The space of the host's client; null for the user's default one.</param>
    /// <param name="readsOnly">Whether they are for a check, which writes nothing.</param>
    public IEnumerable<string> Lines(string? service, string? ownSpace, bool readsOnly)
    {
        var own = ownSpace ?? SpaceScope.Default;
        var working = _needs.Where(need => need.IsWork).SelectMany(SpacesOf).Distinct().DefaultIfEmpty(own).ToList();
        var placed = _needs.SelectMany(need => need.IsWork ? SpacesOf(need) : working, (need, space) => Place(need, space));
        placed = service is null ? placed : placed.Append(Place(new(PermittedAccess.Read, $"+services/{service}", null, false), own));
        return
            from need in placed.OrderBy(each => each.Name, StringComparer.Ordinal)
            where !readsOnly || need.Access != PermittedAccess.Write
            group readsOnly ? PermittedAccess.Read : need.Access by need.Name into accesses
            let access = accesses.Distinct().Count() == 1 ? accesses.First() : PermittedAccess.ReadWrite
            select $"{WordOf(access)} {accesses.Key.TrimEnd('*')}{(accesses.Key.EndsWith('*') ? " --prefix" : "")}";

        // A wildcard can match the default space too, whose names have no prefix.
        IEnumerable<string> SpacesOf(Need need) => need.Spaces is { } pattern
            ? $"{pattern}".Split(',').Union(pattern.Matches(SpaceScope.Default) ? [SpaceScope.Default] : [])
            : [own];
    }

    private static string WordOf(PermittedAccess access) => access.ToString().ToLowerInvariant();

    /// <summary>A range of keys cannot have a wildcard in its middle, so a wildcard needs all of the spaces that begin like it.</summary>
    private static Need Place(Need need, string space) => space.Split('*') switch
    {
        [SpaceScope.Default] => need,
        [var name] => need with { Name = $"+spaces/{name}/{need.Name}" },
        var parts => need with { Name = $"+spaces/{parts[0]}*" },
    };

    private sealed record Need(PermittedAccess Access, string Name, SpacePattern? Spaces, bool IsWork)
    {
        public PermittedAccess? Required { get; init; }
    }

    private sealed record Registration(Action<IServiceProvider, NeededPermissions> Describe);
}
