using ActorCluster.Client.Messages;
using ActorCluster.Core.Spaces;

namespace ActorCluster.Services;

/// <summary>The problems of a service in words: one line for each cause, with the instances that have it.</summary>
internal static class ServiceWarnings
{
    private const int MaxNamedInstances = 3;
    private const int MaxHeldActivities = 20;

    /// <param name="service">The service.</param>
    /// <param name="withCauses">Whether the instances' own texts may be shown, which can quote data.</param>
    public static List<string> Of(KnownService service, bool withCauses)
    {
        var subject = SubjectOf(service);
        List<string> lines =
        [
            .. service.Faulty.GroupBy(instance => FaultOf(service, instance)).OrderByDescending(fault => fault.Key.Rank)
                .Select(fault => $"{NamesOf([.. fault])} of {subject} {ProblemOf(service, [.. fault], withCauses)}"),
        ];
        if (ShortageOf(service) is not { } shortage)
        {
            return lines;
        }

        // Missing instances are an effect of the worst fault, unless that leaves its instances working.
        var hasCause = service.Faulty.Any(each => !each.Works);
        return hasCause ? [$"{lines[0]}; {subject} {shortage}", .. lines.Skip(1)] : [$"{subject} {shortage}", .. lines];
    }

    /// <summary>
    /// Adds what only the list of services shows. The status has the held calls from the workflows already, and a takeover is intended.
    /// </summary>
    public static IEnumerable<string> ForList(KnownService service, bool withCauses)
    {
        var reporting = service.Instances.Where(each => each.Reports).ToList();
        var held = reporting.SelectMany(each => each.Circuits).Where(each => each.HoldsCalls).Select(each => each.Warning(withCauses));
        var takenOver = reporting.SelectMany(each => each.Report.Parts).Where(part => part.IsTakenOver == true)
            .Select(part => $"another service has taken over a name of the {NameOf(part)}{DetailOf(part, withCauses)}");
        return Of(service, withCauses).Concat(held.Distinct().Take(MaxHeldActivities)).Concat(takenOver.Distinct());
    }

    private static string SubjectOf(KnownService service) =>
        $"service '{service.Id.Name}'" + (service.Id.Space == Space.Default ? "" : $" of space '{service.Id.Space}'");

    private static string? ShortageOf(KnownService service)
    {
        if (service.State == ServiceState.Down)
        {
            var hasFailingInstance = service.Instances.Any(each => each.State == InstanceState.Failing);
            return hasFailingInstance ? "has no working instance" : "has no working instance: start one, or retire the service";
        }

        var working = PlainText.Count(service.Working, "working instance", "working instances");
        return service.HasTooFew ? $"has {working}, and needs {service.MinInstances}" : null;
    }

    /// <summary>A lost database or permission shows in several parts, but stuck work belongs to one.</summary>
    private static (int Rank, ProblemCause? Cause, string? Part) FaultOf(KnownService service, KnownInstance instance)
    {
        if (!instance.Reports)
        {
            return (Rank: 1, Cause: null, Part: null);
        }

        var (part, cause) = service.ProblemsOf(instance).First();
        return cause == ProblemCause.Work ? (Rank: 0, cause, Part: NameOf(part)) : (Rank: 2, cause, Part: null);
    }

    private static string NamesOf(List<KnownInstance> instances)
    {
        var more = instances.Count > MaxNamedInstances ? $" and {instances.Count - MaxNamedInstances} more" : "";
        var ids = string.Join(", ", instances.Take(MaxNamedInstances).Select(each => each.Id));
        return instances.Count == 1 ? $"instance {ids}" : $"instances {ids}{more}";
    }

    private static string ProblemOf(KnownService service, List<KnownInstance> instances, bool withCauses)
    {
        var first = instances[0];
        var isOne = instances.Count == 1;
        if (!first.Reports)
        {
            // Without the age, all members have the same text, and the dashboard shows it once.
            return isOne
                ? "is silent: it has crashed, is frozen, or cannot reach the cluster"
                : "are silent: they have crashed, are frozen, or cannot reach the cluster";
        }

        var problems = service.ProblemsOf(first).ToList();
        var (part, cause) = problems[0];
        var state = isOne ? $"is {Words.Of(first.State)}: its" : $"are {Words.Of(first.State)}: their";
        var more = problems.Count > 1 ? $"; {PlainText.Count(problems.Count - 1, "more part has", "more parts have")} a problem" : "";
        return $"{state} {NameOf(part)} {TextOf(cause)}{DetailOf(part, withCauses)}{more}";
    }

    private static string NameOf(PartReport part) => $"{part.Kind} '{PlainText.OneLine(part.Name)}'";

    private static string DetailOf(PartReport part, bool withCauses) =>
        withCauses && part.Problem is { } text ? $" ({PlainText.OneLine(text)})" : "";

    private static string TextOf(ProblemCause cause) => cause switch
    {
        ProblemCause.Setup => "cannot start",
        ProblemCause.Cluster => "cannot reach the cluster",
        ProblemCause.Database => "cannot use its database",
        ProblemCause.Permission => "lacks a permission",
        ProblemCause.Name => "has a name that another service owns",
        _ => "has work that makes no progress",
    };
}
