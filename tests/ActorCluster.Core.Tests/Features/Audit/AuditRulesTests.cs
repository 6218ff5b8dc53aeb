using ActorCluster.Core.Audit;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Kafka;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Records;
using ActorCluster.Core.StateMachine;
using ActorCluster.Core.Tests.StateMachine;
using Xunit;

namespace ActorCluster.Core.Tests.Audit;

public sealed class AuditRulesTests
{
    private const int MaxRecords = 7;

    private ReplicatedState _state = new();
    private long _clock;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void The_trail_follows_a_model_through_floods_repeats_expiries_and_reloads(int seed)
    {
        var random = new Random(seed);
        List<AuditRecord> model = [];
        for (var step = 0; step < 300; step++)
        {
            var isChange = random.Next(5) == 0;
            var record = Next($"action.{random.Next(2)}", isChange ? AuditOutcome.Succeeded : AuditOutcome.Denied);
            Apply(new StoreAudit(MaxRecords, [record, record]));
            model.Insert(0, record);
            model = [.. model.Except(model.Where(each => each.Series == record.Series).Skip(MaxRecords))];
            if (random.Next(40) == 0)
            {
                var before = _clock + 1 - random.Next(30);
                Apply(new ExpireAudit(before));
                model.RemoveAll(each => each.Id.AtUnixMs < before);
                _state = SnapshotProperties.Load([.. SnapshotProperties.Blocks(_state.BeginSnapshot())]);
            }

            Assert.Equal(model, Search(new(Limit: random.Next(1, 9))));
            Assert.Equal(new OldestAudit(model.LastOrDefault()?.Id.AtUnixMs), _state.Ask(new OldestAuditQuery()).Result);
        }

        Assert.Equal(0, _state.Counts.RowAndEventBytes);
    }

    [Fact]
    public void An_operation_without_an_effect_stores_no_record()
    {
        var deletion = new DeleteRange(KeyRange.Prefix("k"u8.ToArray()));
        Change(new AuthOperation.DeleteRole("missing"), "rejected");
        Change(new DeleteRecords("missing", 0, 1), "refused in its result");
        Change(deletion, "nothing to delete");
        Apply(new Put("k1"u8.ToArray(), default));
        Change(new Txn([], [], [deletion]), "in the other branch");
        Change(new Txn([], [deletion], []), "applied");

        Assert.Equal("applied", Assert.Single(Search(new(10))).Change.Action);
    }

    [Fact]
    public void Only_a_direct_and_prompt_repeat_counts_in_the_first_record()
    {
        var put = new Put("k"u8.ToArray(), default);
        Array.ForEach(["grant", "grant", "revoke", "grant"], action => Change(put, action));
        _clock += 60_000;
        Change(put, "grant");

        Assert.Equal(["grant 1", "grant 1", "revoke 1", "grant 2"], Search(new(10)).Select(each => $"{each.Change.Action} {each.Count}"));
    }

    [Fact]
    public void Records_with_another_setting_reason_or_name_are_not_merged()
    {
        var first = Next("topic.configure");
        var configured = first with { Change = first.Change with { Details = "maxAgeMs=1000" } };
        var explained = first with { Change = first.Change with { OperatorReason = "maxAgeMs=1000" } };
        var named = explained with { Caller = first.Caller with { Name = "Zoë" } };
        AuditRecord[] all = [.. new[] { first, configured, explained, named, named }.Select(each => each with { Id = Next("").Id })];
        Array.ForEach(all, record => Apply(new Put("k"u8.ToArray(), default), new AuditChanges(MaxRecords, [(0, record)])));

        Assert.Equal([all[3] with { Count = 2 }, all[2], all[1], all[0]], Search(new(9)));
        Assert.Equal(3, Search(new(9) { Text = "maxAgeMs" }).Count);
        Assert.Single(Search(new(9) { User = "Zoë" }));
    }

    /// <summary>Release 0.8 merges two records if their stored targets are equal, so those must differ exactly if the IDs do.</summary>
    [Fact]
    public void A_change_that_hides_a_value_merges_only_with_its_own_record_as_in_the_previous_release()
    {
        var first = Next("") with { Change = new("stream.erase", "t") { HidesValue = true } };
        var second = first with { Id = Next("").Id };
        AuditRecord[] all = [first, second, second];
        Array.ForEach(all, record => Apply(new Put("k"u8.ToArray(), default), new AuditChanges(MaxRecords, [(0, record)])));

        Assert.Equal([second with { Count = 2 }, first], Search(new(9)));
        Assert.True(first.Encode().IndexOf("t\t\t\t\t1 1 n1"u8) >= 0);
        Assert.True(second.Encode().IndexOf("t\t\t\t\t2 1 n1"u8) >= 0);
    }

    /// <summary>Members of release 0.8 apply the same entries, so the layout must stay: only the text of the target is longer.</summary>
    [Theory]
    [InlineData("t", "", "", "")]
    [InlineData("t\ta=1", "a=1", "", "")]
    [InlineData("t\t\t\tZoë", "", "", "Zoë")]
    [InlineData("t\ta=1\twhy\tZoë", "a=1", "why", "Zoë")]
    public void A_record_has_the_layout_of_the_previous_release(string storedTarget, string details, string reason, string name)
    {
        var writer = new RecordWriter();
        writer.Numbers(5, 1);
        Array.ForEach(["n1", "ann", "10.0.0.1", "http", "topic.configure", storedTarget], writer.Text);
        writer.Octet(0);
        writer.Text("");
        writer.Number(1);
        var change = new AuditedChange("topic.configure", "t") { Details = details, OperatorReason = reason };
        var record = new AuditRecord(new(5, 1, "n1"), new("ann", "10.0.0.1", "http") { Name = name }, change, AuditOutcome.Succeeded);

        Assert.Equal(record, AuditRecord.Decode(writer.Written.ToArray()));
        Assert.Equal(writer.Written.ToArray(), record.Encode().ToArray());
    }

    [Fact]
    public void A_known_outcome_replaces_an_unknown_one_in_either_order_whether_it_waits_or_is_stored()
    {
        AuditRecord[] known = [Next("a"), Next("b"), Next("c"), Next("d")];
        var unknown = Array.ConvertAll(known, record => record with { Outcome = AuditOutcome.Unknown });
        Apply(new StoreAudit(MaxRecords, [known[1], unknown[2]]));
        AuditRecord[] later = [known[0], unknown[1], known[2], unknown[3], known[3]];

        Assert.Equal(Enumerable.Reverse(known), Search(new(1) { Waiting = later }));
        Apply(new StoreAudit(MaxRecords, later));
        Assert.Equal(Enumerable.Reverse(known), Search(new(1)));
    }

    [Fact]
    public void Each_filter_narrows_a_search()
    {
        AuditRecord[] all =
        [
            Next("topic.delete"),
            Next("topics.add", AuditOutcome.Failed) with { Reason = "Conflict" },
            Next("user.add") with { Caller = AuditCaller.Host },
        ];
        Apply(new StoreAudit(MaxRecords, all));

        Assert.Equal([all[0]], Search(new(9) { Action = "topic" }));
        Assert.Equal([all[1]], Search(new(9) { Outcome = AuditOutcome.Failed }));
        Assert.Equal([all[1]], Search(new(9) { Text = "conflict" }));
        Assert.Equal([all[1]], Search(new(9) { SinceUnixMs = 2, UntilUnixMs = 3 }));
        Assert.Equal([all[2]], Search(new(9) { User = "(host)" }));
        Assert.Empty(Search(new(9) { SinceUnixMs = 3, UntilUnixMs = 2 }));
    }

    [Fact]
    public void A_flood_from_many_addresses_makes_few_records_that_count_every_request()
    {
        var throttle = new AuditThrottle(maxPerWindow: 10);
        var flood = Enumerable.Range(0, 5000).Select(i => Next("login", AuditOutcome.Denied) with { Caller = new("ann", $"{i}", "http") });

        Assert.Equal(10, flood.Count(throttle.Passes));
        Assert.True(throttle.Passes(Next("user.add", AuditOutcome.Denied)));
        var sums = throttle.EndWindow();
        Assert.Equal((AuditThrottle.MaxCallers + 1, 4990), (sums.Count, sums.Sum(sum => sum.Count)));
        Assert.True(throttle.Passes(Next("login", AuditOutcome.Denied)));
    }

    private AuditRecord Next(string action, AuditOutcome outcome = AuditOutcome.Succeeded) =>
        new(new(++_clock, 1, "n1"), new("ann", "10.0.0.1", "http"), new(action), outcome);

    private void Change(Operation operation, string action) => Apply(operation, new AuditChanges(MaxRecords, [(0, Next(action))]));

    private void Apply(params Operation[] operations) => _state.Apply(new(new(1), _state.Applied.Index.Next), new(0, operations));

    private List<AuditRecord> Search(AuditQuery query)
    {
        var page = (AuditPage)_state.Ask(query).Result!;
        return [.. page.Records, .. page.Next is null ? [] : Search(query with { After = page.Next })];
    }
}
