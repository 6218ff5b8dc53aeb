using System.Text.RegularExpressions;
using ActorCluster.Settings;
using ActorCluster.Telemetry;

namespace ActorCluster.Replicas;

/// <summary>One feature's warnings at a replica. Those of the member take whether causes may be shown.</summary>
internal sealed record FeatureWarnings(bool IsInStatus, Func<bool, IEnumerable<Concern>> OfMember, Func<IEnumerable<Concern>> OfCluster);

/// <summary>
/// The one list of a replica's warnings. The status, the dashboard, the node's log and the alerts all take theirs from it, so each cause
/// has the same words in all of them. Any thread may read.
/// </summary>
internal sealed partial class ReplicaWarnings(
    IEnumerable<FeatureWarnings> features, Func<IEnumerable<Concern>> ofLog, NodeCheckup checkup, Func<bool, IEnumerable<string>> ofTasks,
    Func<bool> showsCauses)
{
    private const int MaxLabelLength = 400;

    /// <summary>For the status.</summary>
    public List<Concern> All(bool withCauses) => [.. OfNode(withCauses), .. OfFeatures(withCauses), .. OfTasks(withCauses)];

    public IEnumerable<Concern> OfFeatures(bool withCauses) =>
        features.Where(feature => feature.IsInStatus).SelectMany(feature => feature.OfMember(withCauses).Concat(feature.OfCluster()));

    /// <summary>For the dashboard. The node that serves it adds the <see cref="Feature.ClusterConcerns"/> for its viewer.</summary>
    public List<Concern> OfMember(bool withCauses) =>
        [.. OfNode(withCauses), .. features.SelectMany(feature => feature.OfMember(withCauses)), .. OfTasks(withCauses)];

    public IEnumerable<Metric> Metrics() =>
    [
        Metric.Gauge("warnings", "{warning}", "Warnings in this node's status.", () => Counted(showsCauses()).Count()),
        Metric.Gauges("warning.info", null, "1 for each warning, with N for its numbers. Each kind but other has its own alert.",
            Samples, "kind", "text"),
    ];

    [GeneratedRegex(@"\b\d(?:[\d,.:-]*\d)?")]
    private static partial Regex Numbers();

    /// <summary>An alert begins anew when a label changes, so the text has neither numbers nor causes.</summary>
    private IEnumerable<Sample> Samples() => Counted(withCauses: false)
        .Select(warning => (warning.Kind, Text: PlainText.Cut(Numbers().Replace(warning.Text, "N"), MaxLabelLength))).Distinct()
        .Select(warning => new Sample(1, new("kind", warning.Kind), new("text", warning.Text)));

    /// <summary>An operator has chosen to run without security, so that is no reason for an alert.</summary>
    private IEnumerable<Concern> Counted(bool withCauses) => All(withCauses).Where(warning => warning.Text != Exposure.InsecureWarning);

    private IEnumerable<Concern> OfTasks(bool withCauses) => Concern.Of(ofTasks(withCauses));

    private IEnumerable<Concern> OfNode(bool withCauses)
    {
        var found = checkup.Last;
        var ofCheckup = Concern.Of(withCauses ? found.Warnings : found.PublicWarnings)
            .Select(warning => warning.Text == NodeCheckup.FullDisk ? warning with { Kind = "disk" } : warning);
        return ofLog().Concat(ofCheckup);
    }
}
