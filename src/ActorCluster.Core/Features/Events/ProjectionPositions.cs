using ActorCluster.Core.Raft;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.Events;

/// <summary>Replaces a member's list of the read models that follow topics.</summary>
/// <param name="Member">The node's name.</param>
/// <param name="Positions">Empty if the node has no such read model.</param>
internal sealed record ReportProjections(string Member, IReadOnlyList<ProjectedOffset> Positions) : EventOperation;

/// <summary>How far a read model has consumed a topic.</summary>
/// <param name="Model">The read model's name.</param>
/// <param name="Topic">The topic.</param>
/// <param name="Through">The read model needs no event up to this offset any more.</param>
/// <param name="IsShared">Whether all nodes use one set of tables.</param>
internal sealed record ProjectedOffset(string Model, string Topic, long Through, bool IsShared);

/// <summary>Asks for a member's last <see cref="ReportProjections"/>.</summary>
internal sealed record ReportedProjectionsQuery(string Member) : EventQuery;

/// <summary>The result of a <see cref="ReportedProjectionsQuery"/>; null if the member has never reported.</summary>
internal sealed record ReportedProjections(IReadOnlyList<ProjectedOffset>? Positions) : QueryResult;

/// <summary>
/// The read models as consumers, for <see cref="TopicOptions.RemoveConsumed"/>. Every member's own copy of a read model counts, and for
/// shared tables the member that has seen the most. A new member is assumed to need every followed topic until it reports.
/// <code>
/// report := member count (model topic through shared)…
/// </code>
/// </summary>
internal sealed class ProjectionPositions
{
    private readonly SortedDictionary<string, ReportProjections> _reports = new(StringComparer.Ordinal);
    private HashSet<string> _members = [];
    private Dictionary<string, long>? _throughByTopic;

    public IEnumerable<ReportProjections> Reports => _reports.Values;

    public static void Write(RecordWriter block, ReportProjections report)
    {
        block.Octet((byte)EventRecord.Projections);
        block.Text(report.Member);
        block.List(report.Positions, static (to, position) =>
        {
            to.Text(position.Model);
            to.Text(position.Topic);
            to.Number(position.Through);
            to.Flag(position.IsShared);
        });
    }

    public void Read(ref CompactReader reader)
    {
        var member = reader.Text();
        var positions = reader.List(static (ref from) => new ProjectedOffset(from.Text(), from.Text(), from.Number(), from.Flag()));
        (_reports[member], _throughByTopic) = (new(member, positions), null);
    }

    public ReportedProjections Of(string member) => new(_reports.GetValueOrDefault(member)?.Positions);

    /// <summary>The last offset that no read model needs; <see cref="long.MaxValue"/> if none follows the topic.</summary>
    public long ThroughOf(string topic) => (_throughByTopic ??= Combine()).GetValueOrDefault(topic, long.MaxValue);

    public void SetMembers(Configuration configuration) =>
        (_members, _throughByTopic) = ([.. configuration.Members.Select(member => member.Name.Name)], null);

    public void Record(ReportProjections report)
    {
        (_reports[report.Member], _throughByTopic) = (report, null);

        // After a restore under new names, only the former members' reports say which topics are followed.
        if (_members.All(_reports.ContainsKey))
        {
            _reports.Keys.Where(name => !IsMember(name)).ToList().ForEach(name => _reports.Remove(name));
        }
    }

    private bool IsMember(string name) => _members.Count == 0 || _members.Contains(name);

    private Dictionary<string, long> Combine()
    {
        var current = Reports.Where(report => IsMember(report.Member)).SelectMany(report => report.Positions);
        var assumed = _members.All(_reports.ContainsKey)
            ? []
            : Reports.SelectMany(report => report.Positions).Select(position => position with { Through = 0 });
        return current.Concat(assumed)
            .GroupBy(position => (position.Topic, position.Model, position.IsShared), position => position.Through)
            .GroupBy(copies => copies.Key.Topic, copies => copies.Key.IsShared ? copies.Max() : copies.Min())
            .ToDictionary(models => models.Key, models => models.Min());
    }
}
