using ActorCluster.Client.Messages;
using ActorCluster.Core.Spaces;

namespace ActorCluster.Services;

/// <summary>The problems of a service in words. Each names the instance and the cause.</summary>
internal static class ServiceWarnings
{
    /// <param name="service">The service.</param>
    /// <param name="withCauses">Whether the instances' own texts may be shown, which can quote data.</param>
    public static IEnumerable<string> Of(KnownService service, bool withCauses)
    {
        var subject = $"service '{service.Id.Name}'" + (service.Id.Space == Space.Default ? "" : $" of space '{service.Id.Space}'");
        var isDown = service.State == ServiceState.Down;
        if (isDown)
        {
            yield return $"{subject} has no working instance: start one, or retire the service";
        }

        foreach (var instance in service.Instances.Where(each => KnownService.NeedsAttention(each) || (isDown && !each.Reports)))
        {
            yield return $"instance {instance.Id} of {subject} {ProblemOf(instance, withCauses)}";
        }
    }

    private static string ProblemOf(KnownInstance instance, bool withCauses)
    {
        if (!instance.Reports)
        {
            // Without the age, all members have the same text, and the dashboard shows it once.
            return "is silent: it has crashed, is frozen, or cannot reach the cluster";
        }

        var problems = instance.Problems.ToList();
        var (part, cause) = problems[0];
        var detail = withCauses && part.Problem is { } text ? $" ({PlainText.OneLine(text)})" : "";
        var more = problems.Count > 1 ? $"; {PlainText.Count(problems.Count - 1, "more part has", "more parts have")} a problem" : "";
        return $"is {Words.Of(instance.State)}: its {part.Kind} '{PlainText.OneLine(part.Name)}' {TextOf(cause)}{detail}{more}";
    }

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
