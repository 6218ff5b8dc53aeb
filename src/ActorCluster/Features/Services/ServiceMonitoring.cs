using ActorCluster.Core.Spaces;
using ActorCluster.Telemetry;
using static ActorCluster.Telemetry.Metric;

namespace ActorCluster.Services;

/// <summary>The metrics of services, and their warnings.</summary>
internal static class ServiceMonitoring
{
    private const string View = "services";
    private const string Kind = "service";

    public static IEnumerable<Metric> Metrics(Func<IEnumerable<KnownService>> services)
    {
        return
        [
            Gauges("service.state", null, "1 for the state of a named service: working, degraded, down or unknown.",
                () => services().Select(service => Of(service, 1, new Tag("state", Words.Of(service.State)))),
                ["service", "space", "state"]),
            Gauges("service.instance_state", null, "1 for the state of an instance: working, degraded, failing, stopping, silent or gone.",
                () => from service in services()
                      from instance in service.Instances
                      select Of(service, 1, new("instance_id", instance.Id), new("state", Words.Of(instance.State))),
                ["service", "space", "instance_id", "state"]),
            Gauges("service.missing_instances", "{instance}", "Instances that a working service lacks of its declared least number.",
                () => services().Select(service => Of(service, service.HasTooFew ? service.MinInstances - service.Working : 0)),
                ["service", "space"]),
            Gauges("service.problem", null, "1 for each part of a reporting instance that has a problem, with its cause.",
                () => from service in services()
                      from instance in service.Faulty
                      where instance.Reports
                      from problem in service.ProblemsOf(instance).DistinctBy(each => (each.Part.Kind, each.Part.Name))
                      select Of(
                          service, 1, new("instance_id", instance.Id), new("part", $"{problem.Part.Kind} {problem.Part.Name}"),
                          new("cause", Words.Of(problem.Cause))),
                ["service", "space", "instance_id", "part", "cause"]),
        ];
    }

    /// <summary>The services of a space. Root sees those of all spaces from the default one.</summary>
    public static IEnumerable<KnownService> ShownTo(Viewer viewer, string space, IEnumerable<KnownService> services)
    {
        var seesAll = space == Space.Default && viewer.Grants is null or { IsRoot: true };
        return services.Where(service => seesAll || service.Id.Space == space);
    }

    /// <summary>The default space's lines cover all spaces. Without causes, they do not name another space or its services.</summary>
    public static List<Concern> Concerns(string space, List<KnownService> services, bool withCauses)
    {
        var others = space == Space.Default ? services.FindAll(service => service.Id.Space != space) : [];
        var named = services.Where(service => service.Id.Space == space).Concat(withCauses ? others : []);
        var concerns = Concern.FirstFew(
            named.SelectMany(service => ServiceWarnings.Of(service, withCauses).Zip(
                ServiceWarnings.Of(service, withCauses: true),
                (text, detailed) => new Concern(text, View, IsSevere: service.State == ServiceState.Down)
                {
                    Kind = Kind,
                    Detailed = detailed,
                    Resource = service.Id.Space == space ? ServiceVisibility.Prefix + service.Id.Name : null,
                })),
            more => new($"services have {PlainText.Count(more, "more problem", "more problems")}: see 'actorcluster service list'", View));
        if (!withCauses && others.Exists(service => ServiceWarnings.Of(service, withCauses: false).Count > 0))
        {
            concerns.Add(new("a service of a named space has a problem: see 'actorcluster service list' as root", View) { Kind = Kind });
        }

        return concerns;
    }

    /// <summary>A sample that names a space needs a login, so the default space is not named.</summary>
    private static Sample Of(KnownService service, double value, params Tag[] tags)
    {
        Tag[] own = [new("service", service.Id.Name), .. tags];
        return new(value, service.Id.Space == Space.Default ? own : [.. own, new("space", service.Id.Space)]);
    }
}
