using ActorCluster.Replication.Requests;
using ActorCluster.Settings;
using ActorCluster.Telemetry;
using Akka.Actor;
using static ActorCluster.Telemetry.Metric;

namespace ActorCluster.Replicas;

/// <summary>The metrics that belong to no feature. Each value is read on demand from its owner.</summary>
internal sealed class LogMetrics(
    NodeSettings settings, NodeView view, InFlightRequests inFlight, JournalHold hold, NodeCheckup checkup, ITimeProvider clock)
{
    public IReadOnlyList<Metric> Define(RequestDurations grpc, RequestDurations http, IEnumerable<Metric> ofWarnings) =>
    [
        Gauges("build.info", null, "Always 1; the label names this node's release.",
            () => [new Sample(1, new Tag("release", Releases.Own))], "release"),
        .. ofWarnings,
        Gauges("disk.free", "By", "Free space on the disk of the data directory.",
            () => checkup.Last.FreeBytes is { } free ? [new Sample(free)] : []),
        Gauges("disk.used", "By", "Used space on the disk of the data directory.",
            () => checkup.Last.UsedBytes is { } used ? [new Sample(used)] : []),
        Gauges("tls.expiry_timestamp", "s", "When this node's certificate or one of its issuers expires, in Unix time.",
            Expiries, "section"),
        Gauge("raft.has_leader", null, "1 while this node knows a leader, else 0.", () => view.Member.Leader is null ? 0 : 1),
        Gauge("raft.is_leader", null, "1 while this node leads, else 0.", () => view.Member.LeaderRules is null ? 0 : 1),
        Gauge("raft.term", null, "The term of this node.", () => view.Member.Term.Value),
        Counters("raft.leader_changes", "{change}", "New leaders that this node has seen since its start.",
            () => [new Sample(view.LeaderChanges)]),
        Counters("raft.snapshots_installed", "{snapshot}", "Snapshots that this node has needed to catch up.",
            () => [new Sample(view.InstalledSnapshots)]),
        Gauge("raft.last_index", null, "The last entry in this node's log.", () => view.Member.Last.Value),
        Gauge("raft.committed_index", null, "The last entry that this node knows to be committed.",
            () => NodeView.Committed(view.Member, view.Machine).Value),
        Gauge("raft.applied_index", null, "The last entry in this node's state.", () => view.Machine.Applied.Index.Value),
        Gauges("raft.last_commit.age", "s", "Time since this node last saw an entry committed.",
            () => view.CommittedAt is { } at ? [new Sample((clock.HighResMonotonicClock - at).TotalSeconds)] : []),
        Gauges("raft.follower.lag", "{entry}", "At the leader: entries that a follower does not have on disk yet.",
            () => FollowerLags(view.Member), "follower"),
        Gauge("commands.waiting", "{command}", "Commands of this node's clients that are in flight.", () => inFlight.Count),
        Gauge("writes.queued", "{write}", "Writes that wait for room in the default space's log.", () => inFlight.Throttle.QueuedCount),
        Counters("writes.refused", "{write}", "Writes that the default space has refused as overload.",
            () => [new Sample(inFlight.Throttle.Refusals)]),
        Histogram("journal.write.duration", "Time until a batch of the log is on disk.", new Durations(view.Writes)),
        Gauges("journal.size", "By", "Size of the log on this node's disk; absent with a database server.",
            () => settings.Journal.IsFile ? [new Sample(DataDirectory.JournalBytes(settings))] : []),
        Gauge("journal.held", "By", "Entries held for lagging members.", () => hold.Held?.Bytes ?? 0),
        Histogram("apply.duration", "Time to apply a batch of committed entries.", new Durations(view.Applies)),
        Histogram("request.duration", "Time to respond to a client's request.", [.. Requests("grpc", grpc), .. Requests("http", http)]),
    ];

    private static IEnumerable<Durations> Requests(string protocol, RequestDurations requests) =>
        Enum.GetValues<RequestOutcome>()
            .Select(outcome => new Durations(requests[outcome], new("interface", protocol), new("outcome", Words.Of(outcome))));

    private static IEnumerable<Sample> FollowerLags(NodeView.MemberPart member) => member.LeaderRules?.EstimatedFollowers
        .Select(peer => new Sample(Lag(member.Last.Value, peer.Last.Value), new Tag("follower", peer.Name.Name))) ?? [];

    private IEnumerable<Sample> Expiries() =>
        from found in checkup.Last.Certificates
        where found.Expiry is not null
        select new Sample(found.Expiry!.Value.ToUnixTimeSeconds(), new Tag("section", found.Section));
}
