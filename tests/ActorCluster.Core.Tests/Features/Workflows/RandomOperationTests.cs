using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Rows;
using Xunit;

namespace ActorCluster.Core.Tests.Workflows;

public sealed class RandomOperationTests
{
    /// <summary>The hashes are those that releases 0.6.0 and 0.7.0 give for the entries' bytes, their rejections and the rows.</summary>
    [Theory]
    [InlineData(6, 1, "711e6e17f61d0a34")]
    [InlineData(6, 3, "328ac7122353b895")]
    [InlineData(7, 1, "3333386ce9e16cd1")]
    [InlineData(7, 3, "e1196212adb73098")]
    public void Entries_before_the_agreement_leave_the_rows_of_the_earlier_release(int format, int seed, string expected)
    {
        var rig = new WorkflowRig(isRevised: false);
        var operations = new RandomOperations(rig, seed);
        if (format == 7)
        {
            rig.Agree(format);
        }

        var hash = 0UL;
        for (var step = 0; step < 4000; step++)
        {
            var operation = format == 7 ? operations.NextRevised() : operations.Next();
            var rejection = rig.Apply(operation).Rejection;
            string[] rows = step % 10 == 0 ? [.. rig.Rows()] : [];
            hash = StableId.Of([$"{hash} {rejection?.Message}", Convert.ToHexString(WorkflowCoding.Encode(operation).Span), .. rows]);
        }

        Assert.Equal(expected, $"{hash:x16}");
    }

    [Fact]
    public void No_order_of_operations_breaks_an_invariant_or_leaves_rows_behind() =>
        Assert.All(Tier.Seeds(1, Tier.Pick(4, 300)), seed => Run(seed, agreedAt: seed % 2 * 200));

    [Fact]
    public void A_following_turn_reads_only_the_success_of_its_commit()
    {
        var recorded = 0;
        Assert.All(Tier.Seeds(1, Tier.Pick(4, 100)), seed =>
        {
            var rig = new WorkflowRig();
            var operations = new RandomOperations(rig, seed);
            for (var step = 0; step < 2000; step++)
            {
                var operation = operations.WithDecision(operations.NextRevised());
                var token = operation is CompleteWork { TurnAfterCommit: not null } done ? done.Token : default(WorkToken?);
                var id = token is null ? null : rig.Held(token.Value.Worker).Find(item => item.Token == token)?.Id;

                // A rewind that does not fit brings an earlier history back.
                var keepsHistory = id is not null
                    && WorkflowRows.Instance(rig.State.Context.Store, id) is { TentativeRewind: RewindReach.None };
                var before = keepsHistory ? rig.History(id!).Count : 0;
                rig.Apply(operation);
                var added = keepsHistory ? rig.History(id!).Skip(before) : [];
                if (added.Skip(1).SkipWhile(each => each.Kind != WorkflowEventKind.TurnStarted).ToList() is [_, .. var following])
                {
                    Assert.Equal((WorkflowEventKind.ActivityCompleted, "7"), (following[0].Kind, following[0].Data));
                    recorded++;
                }
            }
        });

        Assert.True(recorded > 0, "no following turn has counted");
    }

    private static void Run(int seed, int agreedAt)
    {
        var rig = new WorkflowRig(isRevised: false);
        var operations = new RandomOperations(rig, seed);
        for (var step = 0; step < 2000; step++)
        {
            if (step == agreedAt)
            {
                rig.Agree();
            }

            rig.Apply(step < agreedAt
                ? operations.Next()
                : operations.WithDecision(seed % 4 < 2 ? operations.NextRevised() : operations.NextWithFlowControl()));
            if (step % 500 == 499)
            {
                rig.Restart();
            }
        }

        foreach (var id in Enumerable.Range(0, 6).Select(number => $"w{number}"))
        {
            rig.Apply(new TerminateWorkflow(id, null));
            rig.Apply(new PurgeWorkflow(id));
        }

        rig.Apply(new StopWorker(1, HasStopped: true), new StopWorker(2, HasStopped: true));
        rig.Pass(10_000);
        Assert.DoesNotContain(rig.Rows(), row => row[..3] is "166" or "167" or "171" or "172" or "174" or "175");

        // The rows of entities, whose IDs begin with '@', stay.
        var left = rig.Rows().Where(row => row[..3] is "144" or "145" or "146" or "147" or "148" or "168" or "169" or "170");
        Assert.All(left, row => Assert.StartsWith("40", row[4..]));
    }
}
