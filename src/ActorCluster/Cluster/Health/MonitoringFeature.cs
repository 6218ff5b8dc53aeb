using ActorCluster.Background;
using ActorCluster.Telemetry;
using Akka.Event;

namespace ActorCluster.Health;

/// <summary>Watches the process, its machine and its peers, publishes the metrics to meter listeners, and logs lasting warnings.</summary>
internal sealed class MonitoringFeature : Feature
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    public override void Start(Replica replica)
    {
        var survey = replica.Services.Add(new MemberSurvey(replica.View, replica.PeerCalls, replica.Node.Settings.Spaces.Zone));
        replica.Background.Add(BackgroundTask.Every(Interval, "the survey of the members", TaskRole.Replica, survey.RunAsync));
        if (!replica.IsDefault)
        {
            return;
        }

        var runner = replica.Background;
        var checkup = replica.Node.Checkup;
        checkup.Run();
        runner.Add(BackgroundTask.Every(Interval, "the node's checkup", TaskRole.Replica, checkup.Run));

        // The metrics appear once the node serves, or once its start has taken so long that an operator should know.
        var publishing = BackgroundTask.Once("the publishing of metrics", TaskRole.ServingReplica, replica.Metrics.Publish);
        runner.Add(publishing);
        runner.Add(publishing with { Role = TaskRole.Replica, First = NextRun.After(TimeSpan.FromSeconds(5)) });

        // The default space's warnings include those of the others.
        var lasting = new LastingWarnings();
        runner.Add(BackgroundTask.Every(Interval, "the logging of warnings", TaskRole.Replica, () =>
            lasting.Check(replica.Warnings(withCauses: true)).ForEach(text => replica.Scope.Log.Warning("Unresolved: {0}", text))));
    }

    public override IEnumerable<string> Warnings(Replica replica, bool withCauses) => [];

    public override IEnumerable<Concern> Concerns(Replica replica, bool withCauses) => SurveyOf(replica).Warnings();

    public override IEnumerable<Metric> Metrics(Replica replica) =>
    [
        Metric.Gauges("members.missing", "{member}", "Members that have not responded to this node for about 15 seconds.",
            () => replica.IsDefault ? [new Sample(SurveyOf(replica).Missing.Count)] : []),
        Metric.Gauges("members.majority_in_one_zone", null, "1 while most voters are in one zone, else 0.",
            () => replica.IsDefault ? [new Sample(SurveyOf(replica).ZoneOfMajority is null ? 0 : 1)] : []),
    ];

    private static MemberSurvey SurveyOf(Replica replica) => replica.Services.Get<MemberSurvey>();
}
