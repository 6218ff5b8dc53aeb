using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using ActorCluster.Workflows.Waits;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Xunit;

namespace ActorCluster.Tests.Workflows.Package;

/// <summary>What one look does for other waits.</summary>
public sealed class SharedConditionTests : WaitDeployments
{
    [Fact]
    public async Task One_pass_shows_each_wait_all_states_since_its_own_version()
    {
        await AppendAsync("tea", 1, 9, -9, 1);
        var pass = new StreamPass();
        pass.Looks.AddRange(new long?[] { 1, 2, null }.Select(seen => new Look(StateCondition.Of<Shelf>("tea", HasTen), seen)));

        await pass.RunAsync(((ActorClusterClient)Cluster).Calls);

        Assert.Equal([true, false, false], pass.Looks.Select(look => look.IsMet));
    }

    [Fact]
    public async Task A_refusal_at_a_passing_state_reaches_each_waiter()
    {
        string[] ids = ["a", "b", "c", "d", "e", "f"];
        await DeployServiceAsync(
            tasks => tasks.AddOrchestratorFunc("flow", async context => await Record.ExceptionAsync(() => context.WaitUntilAsync<Shelf>(
                "tea", static shelf => shelf?.Left == 7 ? throw new InvalidDataException() : false)) is DecisionRefusedException),
            configure: worker => worker.Services.AddRefusal<InvalidDataException>());
        await Task.WhenAll(ids.Select(id => StartAsync(id)));
        await FillAsync(1);

        await AppendAsync("tea", 6, 1);
        await Clock.SettleAsync();

        foreach (var id in ids)
        {
            Assert.Equal("true", (await Client.GetInstanceAsync(id, getInputsAndOutputs: true))!.SerializedOutput);
        }
    }
}
