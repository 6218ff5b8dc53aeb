using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Health;

namespace ActorCluster.Hosting.Dashboard;

/// <summary>The cluster as one node finds it: for the page, and for <c>status --watch</c>.</summary>
internal sealed record Overview(
    string Node, string? Leader, IReadOnlyList<Concern> Concerns, IReadOnlyList<OverviewMember> Members, Traffic? Traffic,
    IReadOnlyDictionary<string, int> Sagas)
{
    /// <summary>The user who asks, while authentication is on.</summary>
    public string? User { get; init; }

    /// <summary>Whether the dashboard offers the tab of spaces.</summary>
    public bool HasSpaces { get; init; }

    /// <summary>To which release the data can return, as a sentence. Null while this node knows no leader, and so may be behind.</summary>
    public string? Rollback { get; init; }

    public BackupAges Backups => BackupAges.Merge([.. Members.Select(member => member.Report?.Backups)]);

    public static Overview Of(
        NodeId node, Configuration configuration, IReadOnlyList<MemberReport> reports, IReadOnlyDictionary<string, int> sagas,
        IEnumerable<Concern> ofFeatures)
    {
        // Reports are not made at one instant, so under load every member seems a little behind. Only an older commit shows a real lag.
        var commit = reports.Max(report => (long?)report.Commit) ?? 0;
        var earlierCommit = reports.Max(report => report.Recent?.EarlierCommit);
        var members = configuration.Members.Select(member => reports.FirstOrDefault(each => each.Name == member.Name.Name) is { } report
            ? new OverviewMember(report.Name, member.Http, report, Math.Max(0, commit - report.Applied), report.Applied < earlierCommit)
            : new OverviewMember(member.Name.Name, member.Http, null, null, false)).ToList();

        var hasQuorum = configuration.IsQuorum(Answers);
        var term = reports.Max(report => (long?)report.Term);
        var leader = hasQuorum ? reports.FirstOrDefault(report => report.Role == "leader" && report.Term == term)?.Name : null;
        List<Concern> concerns = [];
        if (leader is null)
        {
            var voters = configuration.Electorate;
            concerns.Add(new(
                voters.Count == 0 ? $"{node} knows no members yet: it reads its log, or waits to meet them"
                : hasQuorum ? "No leader: writes wait for an election"
                : $"No quorum: {node} reaches {voters.Count(Answers)} of {voters.Count} voters and can commit nothing",
                IsSevere: true));
        }

        concerns.AddRange([.. OfMembers(members), .. ofFeatures, .. OfWarnings(reports, members)]);
        if (Releases.Difference(reports.Select(report => (report.Name, report.Release))) is { } difference)
        {
            concerns.Add(new(difference));
        }

        return new(node.Name, leader, concerns, members, Traffic.Of(reports.Select(report => report.Recent)), sagas);

        bool Answers(NodeId member) => reports.Any(report => report.Name == member.Name);
    }

    private static IEnumerable<Concern> OfMembers(IEnumerable<OverviewMember> members) =>
        from member in members
        where member.Report is null || member.IsLagging
        select member.IsLagging
            ? new Concern($"{member.Name} is {PlainText.Count(member.Lag!.Value, "entry", "entries")} behind")
            : new Concern($"{member.Name} does not answer", IsSevere: true);

    /// <summary>
    /// Members count at different moments, so the first one with a warning gives its numbers. A line without a link names the members; a
    /// link leads to a view that shows them.
    /// </summary>
    private static IEnumerable<Concern> OfWarnings(IEnumerable<MemberReport> reports, List<OverviewMember> members)
    {
        var ofSilent = members.Where(member => member.Report is null).Select(member => MemberSurvey.WarningOfMissing(member.Name));
        return from report in reports
               from concern in Concern.Of(report.Warnings.Except(ofSilent)).Concat(report.Concerns)
               group (report.Name, Concern: concern) by (concern.View, LastingWarnings.KeyOf(concern.Text)) into same
               let names = string.Join(", ", same.Select(each => each.Name).Distinct())
               from line in same
               where line.Name == same.First().Name
               select line.Concern.View is null ? line.Concern with { Text = $"{names}: {line.Concern.Text}" } : line.Concern;
    }
}

/// <summary>A member; without a report if it does not answer. Its lag is the committed entries that it has not applied.</summary>
internal sealed record OverviewMember(string Name, string Http, MemberReport? Report, long? Lag, bool IsLagging);
