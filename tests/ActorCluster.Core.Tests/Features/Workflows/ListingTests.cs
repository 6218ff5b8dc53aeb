using ActorCluster.Core.Formats;
using ActorCluster.Core.Storage;
using ActorCluster.Core.Tests.Kv;
using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Reading;
using ActorCluster.Core.Workflows.Rows;
using Xunit;
using static ActorCluster.Core.Tests.Workflows.WorkflowRig;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class ListingTests
{
    private static readonly WorkflowsQuery All = new(Limit: 100);
    private static readonly WorkflowsQuery Problems = All with { Problems = Enum.GetValues<WaitProblem>(), Waits = WaitDepth.ForList };

    [Fact]
    public void Questions_read_the_same_rows_with_ten_times_the_completed_instances()
    {
        Assert.Equal(CostsWith(completed: 100), CostsWith(completed: 1000));

        static List<long> CostsWith(int completed)
        {
            var store = new MeteredStore();
            var rig = new WorkflowRig(store: store);
            rig.Connect();
            Complete(rig, "rare-1", "Refund", ("customer", "ann"));
            Complete(rig, "rare-2", "flow", ("gift", "yes"));
            Park(rig, "order-stuck");
            for (var i = 0; i < completed; i++)
            {
                Complete(rig, $"order-{i}", "flow", ("customer", $"{i}"));
            }

            return
            [
                CostOf(Problems, "order-stuck"),
                CostOf(Problems with { IdPrefix = "order-" }, "order-stuck"),
                CostOf(All with { Name = "refund" }, "rare-1"),
                CostOf(All with { Tags = [("customer", "ann")] }, "rare-1"),
                CostOf(All with { Name = "flow", Tags = [("gift", null)] }, "rare-2"),
                CostOf(All with { Name = "flow", Statuses = WorkflowStatuses.Running }),
                store.ReadsOf(() => Assert.Equal(completed + 3, Read(All with { OnlyCounts = true }).Counts[WorkflowStatus.Completed])),
            ];

            long CostOf(WorkflowsQuery query, params string[] ids) =>
                store.ReadsOf(() => Assert.Equal(ids, Read(query).Workflows.Select(each => each.Id)));

            WorkflowPage Read(WorkflowsQuery query) => (WorkflowPage)new InstanceListing(store, query).Read().Result!;
        }
    }

    [Fact]
    public void The_index_adds_under_a_twentieth_to_the_bytes_that_an_instance_writes()
    {
        var without = WrittenUnder(LogFormat.RunningWork);
        Assert.InRange(WrittenUnder(LogFormat.Known), without + 1, without * 105 / 100);

        static long WrittenUnder(int format)
        {
            var store = new MeteredStore();
            var rig = new WorkflowRig(isRevised: false, store);
            rig.Agree(format);
            rig.Connect();
            foreach (var id in Enumerable.Range(0, 20).Select(number => $"payment-{number}"))
            {
                rig.Start(id);
                rig.Turn(id, Activity(0));
                rig.Finish(id, 0, Result());
                rig.Turn(id, End());
            }

            return store.WrittenBytes;
        }
    }

    [Fact]
    public void Instances_of_the_earlier_release_are_listed_before_while_and_after_the_index_fills()
    {
        var rig = new WorkflowRig(isRevised: false);
        rig.Agree(LogFormat.RunningWork);
        for (var i = 0; i < 700; i++)
        {
            rig.Start($"{i:000}", name: i % 699 == 0 ? "rare" : "flow");
        }

        Assert.Empty(rig.State.Context.Store.Rows(WorkflowTables.Index, [], []));
        rig.Agree();
        for (var step = 0; step < 2; step++)
        {
            Assert.Equal(0, rig.Ask<WorkflowDuties>(new WorkflowDutiesQuery(0)).DueUnixMs);
            Assert.Equal(["699", "000"], IdsOf(rig, All with { Name = "rare" }));
            rig.Pass(1);
            rig.Restart();
        }

        Assert.True(InstanceIndex.IsComplete(rig.State.Context.Store));
        Assert.Equal(long.MaxValue, rig.Ask<WorkflowDuties>(new WorkflowDutiesQuery(0)).DueUnixMs);
        Assert.Equal(["699", "000"], IdsOf(rig, All with { Name = "rare" }));
    }

    [Fact]
    public void Every_list_has_what_a_scan_of_all_instances_finds()
    {
        foreach (var seed in Tier.Seeds(0, Tier.Pick(5, 100)))
        {
            var random = new Random(seed);
            var rig = new WorkflowRig();
            rig.Connect();
            for (var step = 0; step < 120; step++)
            {
                Step(rig, random);
            }

            var all = rig.Ask<WorkflowPage>(All).Workflows;
            Check(All with { Name = "A" }, each => each.Name == "a");
            Check(All with { Tags = [("t", null)] }, each => each.Tags?.ContainsKey("t") == true);
            Check(All with { Name = "b", Tags = [("t", "1")] }, each => each.Name == "b" && each.Tags?.GetValueOrDefault("t") == "1");
            Check(Problems, each => each.Parked > 0 || each.Status == WorkflowStatus.Failed);

            all.ToList().ForEach(each => rig.Apply(new TerminateWorkflow(each.Id, null)));
            all.ToList().ForEach(each => rig.Do(new PurgeWorkflow(each.Id)));
            Assert.True(rig.State.Context.Store.Rows(WorkflowTables.Index, [], []).Count() == 1, $"seed {seed}: the index has rows left");

            void Check(WorkflowsQuery query, Func<WorkflowInfo, bool> matches) => Assert.True(
                all.Where(matches).Select(each => each.Id).SequenceEqual(IdsOf(rig, query with { Limit = 2 })), $"seed {seed}: {query}");
        }
    }

    private static void Step(WorkflowRig rig, Random random)
    {
        var id = $"{random.Next(20)}";
        var tags = random.Next(3) == 0 ? null : new Dictionary<string, string> { ["t"] = $"{random.Next(2)}" };
        rig.NowUnixMs += random.Next(2);
        if (!rig.Held().Exists(item => item.Id == id && item.Kind == WorkKind.Turn))
        {
            var start = new StartWorkflow(id, random.Next(2) == 0 ? "a" : "b", null) { Tags = tags, Replaces = WorkflowStatuses.All };
            rig.Apply(random.Next(4) == 0 ? new PurgeWorkflow(id) : start);
            return;
        }

        WorkflowEvent[][] responses =
        [
            [End()], [Activity(0, WorkflowNames.Stuck)], [Activity(0, WorkflowNames.Stuck), End()],
            [new(WorkflowEventKind.Continued) { Tags = tags }], [Failed("Broken", "it broke")],
        ];
        rig.Turn(id, responses[random.Next(responses.Length)]);
    }

    private static List<string> IdsOf(WorkflowRig rig, WorkflowsQuery query)
    {
        List<string> ids = [];
        for (WorkflowsQuery? next = query; next is not null;)
        {
            var page = rig.Ask<WorkflowPage>(next);
            ids.AddRange(page.Workflows.Select(each => each.Id));
            next = page.Next is null ? null : query with { After = page.Next };
        }

        return ids;
    }

    private static void Complete(WorkflowRig rig, string id, string name, (string Name, string Value) tag)
    {
        rig.Do(new StartWorkflow(id, name, null) { Tags = new Dictionary<string, string> { [tag.Name] = tag.Value } });
        rig.Turn(id, End());
    }

    private static void Park(WorkflowRig rig, string id)
    {
        rig.Start(id);
        rig.Turn(id, Activity(0, WorkflowNames.Stuck), End());
    }
}
