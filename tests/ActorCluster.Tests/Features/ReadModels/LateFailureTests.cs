using ActorCluster.Client;
using ActorCluster.ReadModels;
using ActorCluster.ReadModels.Controls;
using ActorCluster.ReadModels.Projecting;
using Xunit;

namespace ActorCluster.Tests.ReadModels;

/// <summary>A skip asks the members twice. An event that fails between the two questions is not the one that the operator saw.</summary>
public sealed class LateFailureTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_skip_spares_an_event_that_fails_after_it_began(bool hasBrokenConstructor)
    {
        using ModelBench here = new(null), there = new(null);
        var (asker, peer) = (here.Start(Model(hasBrokenConstructor)), there.Start(Model()));
        await asker.StepUntilAsync(() => asker.State.Word == (hasBrokenConstructor ? "failed" : "running"));
        await peer.SettleAsync();
        ModelQuestion? question = null;

        var skip = new ReadModelControls(asker.Parts with { Peers = new FakePeers(AnswerAsync, "n2") })
            .AskAsync(ModelMove.Skip, "m", default);

        Assert.Equal(ErrorCodes.Conflict, (await Assert.ThrowsAsync<ActorClusterException>(() => skip)).Code);
        await AssertNothingSkippedAsync(peer);

        // The release before skips any change if the question names none.
        Assert.NotNull(question?.ChangeId);

        async Task<object?> AnswerAsync(string member, object request)
        {
            if (question is not null)
            {
                there.Publish("x", "1");
                await peer.StepUntilAsync(() => peer.State.Word == "failed");
            }

            question = (ModelQuestion)request;
            return await new LocalControls(peer.Parts).AnswerAsync(question);
        }
    }

    /// <summary>The release before names no change if it has found no member that stands still.</summary>
    [Fact]
    public async Task A_skip_that_names_no_change_is_refused()
    {
        using var bench = new ModelBench(null);
        bench.Publish("x", "1");
        var node = bench.Start(Model());
        await node.StepUntilAsync(() => node.State.Word == "failed");

        var answer = await new LocalControls(node.Parts).AnswerAsync(new ModelQuestion(0, ModelMove.Skip, "m", IsSharedDone: false));

        Assert.Equal(ErrorCodes.Conflict, answer.Code);
        await AssertNothingSkippedAsync(node);
    }

    private static async Task AssertNothingSkippedAsync(SteppedNode node)
    {
        await node.Lanes[0].StepAsync(looks: true);
        Assert.Equal(("failed", 0L), (node.State.Word, node.State.Live.Record!.Skipped.Count));
    }

    private static ProjectionClass Model(bool isBroken = false) =>
        new(new("m", "t"), work => work(isBroken ? throw new IOException("down") : new Refusing()));

    private sealed class Refusing : Projection<long>
    {
        protected override void Create(ProjectionTables tables) => tables.Execute("CREATE TABLE numbers (n BIGINT)");

        protected override void Apply(ProjectedEvent<long> next, ProjectionTables tables) => throw new InvalidOperationException("no");
    }
}
