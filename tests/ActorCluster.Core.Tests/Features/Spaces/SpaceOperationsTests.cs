using ActorCluster.Core.Events;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Spaces;
using Xunit;

namespace ActorCluster.Core.Tests.Spaces;

/// <summary>The spaces "a" and "b" exist. Each operation passes through its bytes.</summary>
public sealed class SpaceOperationsTests
{
    private static readonly NewEvent Event = new("type", "key", "1"u8.ToArray());

    private readonly ReplicatedState _state = new();

    public SpaceOperationsTests() => Assert.Null(Apply(new CreateSpace("a", 3, 0, 2)) ?? Apply(new CreateSpace("b", 5, 100, 2)));

    private SpacePlan Plan => (SpacePlan)_state.Ask(new SpacePlanQuery()).Result!;

    [Theory]
    [InlineData("a", 3, null)]
    [InlineData("a", 5, "other settings")]
    [InlineData("c", 3, "max-count is 2")]
    [InlineData("c", 4, "3 or 5")]
    [InlineData("default", 3, "always exists")]
    [InlineData("Orders", 3, "lower-case")]
    [InlineData("../x", 3, "lower-case")]
    [InlineData("", 3, "begins with a letter")]
    public void A_creation_is_repeated_or_refused_without_a_change(string name, int replicas, string? refusal)
    {
        Assert.Contains(refusal ?? "none", Apply(new CreateSpace(name, replicas, 0, 2))?.Message ?? "none");
        Assert.Equal([(1L, 3, 0L), (2L, 5, 100L)], Plan.Spaces.Select(each => (each.Id, each.ReplicaCount, each.QuotaBytes)));
    }

    [Fact]
    public void A_layout_replaces_only_the_version_and_the_space_that_it_was_made_for()
    {
        var layout = new Layout(1, ulong.MaxValue, 5, SpaceStage.Moving, [new(new("n1"), ulong.MaxValue)], [new(new("n2"), 2)], new("n1"));
        Assert.Null(Apply(new PlaceSpace("a", 1, layout)));
        Assert.Equivalent(layout, Plan.Find("a")!.Layout, strict: true);
        Assert.NotNull(Apply(new PlaceSpace("a", 1, layout)));

        Assert.Null(Apply(new DeleteSpace("a")) ?? Apply(new CreateSpace("a", 3, 0, 2)));
        Assert.NotNull(Apply(new PlaceSpace("a", 1, layout)));
    }

    [Fact]
    public void A_repeated_batch_of_a_forwarding_publishes_nothing()
    {
        var rule = new ForwardRule("copy", "a", "source", SourceId: 1) { Position = 4 };
        Operation[] batch = [new AdvanceForward(rule with { Position = 6 }, From: 4), new Publish("copy", [Event, Event])];
        Assert.Null(Apply(new PutForward(rule)) ?? Apply(batch) ?? Apply(new PutForward(rule)));

        Assert.Equal(RejectionReason.Conflict, Apply(batch)?.Reason);
        Assert.Equal(2, _state.Counts.LastOffsetOf("copy").Value);
        Assert.True(((SpaceActivity)_state.Ask(new SpaceActivityQuery()).Result!).HasWork);
    }

    [Fact]
    public void A_spread_topic_has_no_events_of_its_own_and_says_so()
    {
        var spread = new SpreadTopic("t", 5, ["a", "b"]);
        Assert.Null(Apply(spread) ?? Apply(spread));

        Assert.Equal((3, 2), (spread.PartitionsAt(0), spread.PartitionsAt(1)));
        Assert.Contains("spread over the spaces a, b", Apply(new Publish("t", [Event]))?.Message);
        Assert.Contains("spread over", Apply(new ConfigureTopic("t", new() { MaxEvents = 1 }))?.Message);
        Assert.Contains("spread over", _state.Ask(new EventsQuery("t", Offset.First, 1, 1)).Rejection?.Message);
        var fetched = (Found<FetchedPartition[]>)_state.Ask(new FetchQuery([new("t", 4, 9, 100)], 100)).Result!;
        Assert.Equal(KafkaError.NotLeaderOrFollower, fetched.Value.Single().Error);
        Assert.Contains("topic 't'", Apply(new DeleteSpace("b"))?.Message);
        Assert.Null(Apply(new DeleteTopic("t")) ?? Apply(new DeleteSpace("b")) ?? Apply(new Publish("t", [Event])));
        Assert.Contains("only a new topic", Apply(new SpreadTopic("t", 1, ["a"]))?.Message);
    }

    [Fact]
    public void A_refounded_space_gets_a_new_group_and_its_old_one_counts_as_data()
    {
        var old = Place();
        Assert.Null(Apply(new PlaceSpace("a", 1, old.Settled())));
        var refound = new RefoundSpace(new("a", 3, 7, 2), new(new("n1"), 42), Id: 1, old.Group);

        Assert.Contains("exists", Apply(refound with { Id = 0 })?.Message);
        Assert.Contains("max-count", Apply(new RefoundSpace(new("c", 3, 0, 2), refound.Seed, 0, 0))?.Message);
        Assert.Contains("3 or 5", Apply(refound with { Settings = new("a", 4, 0, 2) })?.Message);
        Assert.Null(Apply(refound));
        Assert.Contains("has changed", Apply(refound)?.Message);
        Assert.NotNull(Apply(new PlaceSpace("a", 1, old.Settled().Settled())));

        var failed = Place();
        Assert.Null(Apply(new PlaceSpace("a", 1, failed.WithoutFailed(failed.Replicas[0]))));
        var next = Place();
        Assert.Equal((SpaceStage.Restoring, refound.Seed), (next.Stage, Plan.Find("a")!.Seed));
        Assert.Null(Apply(new PlaceSpace("a", 1, next.Settled())));
        var space = Plan.Find("a")!;
        Assert.Null(space.Seed);
        Assert.NotEqual(old.Group, next.Group);
        Assert.Equal((false, true), (space.HasGivenUpFounding(old.Group), space.HasGivenUpFounding(failed.Group)));

        Layout Place()
        {
            var layout = Placement.Next([Plan.Find("a")!], [new(new("n1"), "", true, false)], cluster: 9, maxMoves: 1).Single().Layout;
            Assert.Null(Apply(new PlaceSpace("a", 1, layout)));
            return layout;
        }
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("Holds Holds", true)]
    [InlineData("Confirms None", true)]
    [InlineData("Holds None", false)]
    [InlineData("Holds Holds Holds None", false)]
    public void A_majority_with_unconfirmed_plans_does_not_start_by_itself(string others, bool starts) => Assert.Equal(
        starts,
        GroupFence.AllowsUnconfirmedStart([.. others.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Enum.Parse<GroupWitness>)]));

    [Theory]
    [InlineData(3, false, 2)]
    [InlineData(5, false, 3)]
    [InlineData(2, false, 2)]
    [InlineData(3, true, 1)]
    public void Silent_nodes_may_serve_if_they_could_be_a_majority(int replicas, bool isMoving, int fewest)
    {
        Seat[] seats = [.. Enumerable.Range(1, replicas).Select(number => new Seat(new($"n{number}"), 1))];
        var layout = Layout.None with { Stage = isMoving ? SpaceStage.Moving : SpaceStage.Settled, Replicas = seats };

        Assert.Equal(fewest, Enumerable.Range(0, replicas + 1).First(nodes => GroupFence.MayServeAlone(layout, nodes)));
    }

    [Theory]
    [InlineData(6, 0)]
    [InlineData(7, 1000)]
    public void A_reused_name_has_a_new_tenant_once_the_format_records_that(int format, long since)
    {
        _state.Context.Earlier = new(format);
        Assert.Null(Apply(new DeleteSpace("a")) ?? Apply(new CreateSpace("a", 3, 0, 2)));

        Assert.Equal([since, 0], Plan.Spaces.Select(space => space.TenantSinceUnixMs));
    }

    [Theory]
    [InlineData(1000L, 1000)]
    [InlineData(999L, 1001)]
    [InlineData(null, 1001)]
    public void Only_the_last_tenants_own_backup_continues_that_tenant(long? savedAt, long since)
    {
        var restore = new RefoundSpace(new("a", 3, 0, 2), new(new("n1"), 42), Id: 0, Group: 0);
        Assert.Null(Apply(new DeleteSpace("a")) ?? Apply(restore) ?? Apply(new DeleteSpace("a")));

        Assert.Null(Apply(restore with { SavedAtUnixMs = savedAt }));

        Assert.Equal(since, Plan.Find("a")!.TenantSinceUnixMs);
    }

    private Rejection? Apply(params Operation[] operations)
    {
        var decoded = operations.Select(operation => operation switch
        {
            RefoundSpace change => RefoundSpace.Decode(change.Encode()),
            SpaceOperation change => SpaceCoding.Decode(SpaceCoding.Encode(change)),
            ForwardOperation change => ForwardTable.Decode(ForwardTable.Encode(change)),
            _ => operation,
        });
        return _state.Apply(new EntryId(new Term(1), _state.Applied.Index.Next), new Command(1000, [.. decoded])).Rejection;
    }
}
