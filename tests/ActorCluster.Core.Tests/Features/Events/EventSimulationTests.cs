using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Topics;
using Xunit;

namespace ActorCluster.Core.Tests.Events;

/// <summary>A mistake that the simulation must find: it changes an operation or the topic before each entry, or after a restart.</summary>
internal sealed record EventBug(string Breaks, Func<Topic, EventOperation, EventOperation?>? BeforeApply, Action<Topic>? AfterLoad = null)
{
    public bool SkipsFence { get; init; }
}

public sealed class EventSimulationTests
{
    private static readonly Dictionary<string, EventBug> Bugs = new()
    {
        ["an acknowledgement covers earlier events"] = new(EventChecks.AtLeastOnce, (_, operation) =>
            operation is SettleEvents { Outcome: Settlement.Acknowledge, Offsets: [.., var last] } settle
                ? settle with { UpTo = last }
                : null),
        ["a dead letter does not block its key"] = new(EventChecks.KeyOrder, (_, operation) =>
            operation is ConfigureGroup group ? group with { Options = group.Options with { BlockKey = false } } : null),
        ["a batch is stored backwards"] = new(EventChecks.OffsetsStay, (_, operation) =>
            operation is Publish publish ? publish with { Events = [.. publish.Events.Reverse()] } : null),
        ["the generation is not compared"] = new(EventChecks.Fenced, (topic, operation) =>
            operation is SettleEvents settle && topic.Groups[settle.Group].Backlog.Members.Find(settle.Member) is { } member
                ? settle with { Generation = member.Generation }
                : null),
        ["a member that leaves frees everyone's events"] = Before<LeaveGroup>(EventChecks.OneHolder, (topic, leave) =>
        {
            var backlog = topic.Groups[leave.Group].Backlog;
            backlog.InOrder().ToList().ForEach(open => backlog.TakeBack(open));
        }),
        ["maintenance forgets all message IDs"] = Before<MaintainTopic>(
            EventChecks.StoredOnce, (topic, _) => topic.Ids.Forget(long.MaxValue)),
        ["a redrive rewinds the group"] = Before<RedriveGroup>(
            EventChecks.PositionsAdvance, (topic, redrive) => topic.Groups[redrive.Group].Seek(topic.Log.First)),
        ["a receive ends every back-off"] = Before<ReceiveEvents>(EventChecks.MembersAreWoken, (topic, receive) =>
        {
            var backlog = topic.Groups[receive.Group].Backlog;
            backlog.InOrder().Where(open => open.Holder is null).ToList().ForEach(open => backlog.Set(open, null, 0));
        }),
        ["an acknowledgement only releases"] = new(EventChecks.DoneStaysDone, (_, operation) =>
            operation is SettleEvents { Outcome: Settlement.Acknowledge } settle ? settle with { Outcome = Settlement.Release } : null),
        ["a refusal counts for any delivery"] = new(EventChecks.RefusedOnce, (_, operation) =>
            operation is SettleEvents settle ? settle with { Deliveries = null } : null),
        ["a commit needs only an acknowledgement"] = new(EventChecks.CommittedOnce, null) { SkipsFence = true },
        ["a snapshot loses the members' interests"] = new(EventChecks.ReplicasAgree, null, topic =>
            topic.Groups.Values.ToList().ForEach(group => group.Interests.Clear())),
        ["retention ignores read models"] = new(EventChecks.ProjectedFirst, (_, operation) =>
            operation is ReportProjections report ? report with { Positions = [] } : null),
        ["a snapshot loses message IDs"] = new(EventChecks.ReplicasAgree, null, topic => topic.Ids.Forget(long.MaxValue)),
        ["a snapshot loses failures"] = new(EventChecks.ReplicasAgree, null, topic =>
            topic.Groups.Values.SelectMany(group => group.Backlog.InOrder()).ToList().ForEach(open => open.Failures = 0)),
    };

    public static TheoryData<string> BugNames => [.. Bugs.Keys];

    [Fact]
    public void The_invariants_hold_under_every_seed()
    {
        var seeds = int.Parse(Environment.GetEnvironmentVariable("ACTORCLUSTER_EVENT_SEEDS") ?? Tier.Pick("15", "60"));
        foreach (var seed in Tier.Seeds(1, seeds))
        {
            var failure = Record.Exception(new EventSimulation(seed).Run);
            Assert.True(failure is null, $"seed {seed}: {failure}");
        }
    }

    [Theory]
    [MemberData(nameof(BugNames))]
    public void A_planted_bug_breaks_its_invariant(string name)
    {
        var found = Enumerable.Range(1, 50).Select(seed => Record.Exception(new EventSimulation(seed, Bugs[name]).Run)?.Message);
        Assert.Contains(found, invariant => invariant == Bugs[name].Breaks);
    }

    private static EventBug Before<T>(string breaks, Action<Topic, T> damage) => new(breaks, (topic, operation) =>
    {
        if (operation is T wanted)
        {
            damage(topic, wanted);
        }

        return null;
    });
}
