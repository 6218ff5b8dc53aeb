using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.MultiNode.Tests.Formats;

/// <summary>The workflows that record-waits has run. They must keep matching the histories.</summary>
internal static class RecordedWaits
{
    private static readonly WorkflowSignal<int> Bid = new("bid");
    private static readonly WorkflowSignal<bool> Closed = new("closed");
    private static readonly TimeSpan Week = TimeSpan.FromDays(7);

    public static void AddWorker(IServiceCollection services) => services
        .AddAggregate<Shelf>().AddRefusal<ShopException>()
        .AddWorkflows(tasks => tasks
            .AddOrchestratorFunc("auction", AuctionAsync)
            .AddOrchestratorFunc("restock", RestockAsync)
            .AddOrchestratorFunc("reserve", ReserveAsync));

    /// <summary>Each signal wins against a timer that has several parts.</summary>
    private static async Task<int> AuctionAsync(TaskOrchestrationContext context)
    {
        var sum = await context.WaitForExternalEvent(Bid, Week);
        while ((await context.WaitForFirstSignalAsync(Week, Bid, Closed)).Is(Bid, out var bid))
        {
            sum += bid;
            context.SetCustomStatus($"sum {sum}");
        }

        return sum;
    }

    /// <summary>It leaves a wait open, and then waits until a time without a kind.</summary>
    private static async Task<int> RestockAsync(TaskOrchestrationContext context)
    {
        await Task.WhenAny(
            context.WaitUntilAsync<Shelf>("never", shelf => shelf is not null),
            context.WaitUntilAsync<Shelf>("tea", shelf => shelf is null));
        context.SetCustomStatus("waiting");
        return (await context.WaitUntilAsync<Shelf, int>("tea", shelf => shelf?.Left >= 10, shelf => shelf!.Left, new DateTime(2100, 1, 1)))
            .Value;
    }

    private static async Task<string> ReserveAsync(TaskOrchestrationContext context)
    {
        var outcome = "reserved";
        try
        {
            await context.UpdateAsync<Shelf>("tea", _ => throw new SoldOutException());
        }
        catch (DecisionRefusedException refusal)
        {
            outcome = $"exactly {refusal.Is<SoldOutException>()}, by its base {refusal.Is<ShopException>()}";
        }

        context.SetCustomStatus("waiting");
        await context.WaitForExternalEvent(Closed);
        return outcome;
    }

    [Topic("shelves")]
    internal sealed record Filled(int Units);

    internal sealed record Shelf(int Left)
    {
        public static Shelf Create(Filled filled) => new(filled.Units);

        public Shelf Apply(Filled filled) => new(Left + filled.Units);
    }

    private class ShopException : Exception;

    private sealed class SoldOutException : ShopException;
}
