using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.MultiNode.Tests.Formats;

/// <summary>The named service that record-defaults has run. Its workflow must keep matching the histories.</summary>
internal static class RecordedDefaults
{
    [Topic("seats")]
    internal interface ISeatEvent;

    /// <param name="services">The worker's services.</param>
    /// <param name="defaults">The recording has those of 0.10.</param>
    /// <param name="refund">The last compensation, which gets the instance's ID.</param>
    /// <param name="beforeSale">Runs in the decision that sells a seat, and gets the seat's ID.</param>
    public static void AddWorker(
        IServiceCollection services, Func<string, Task> refund, Action<string> beforeSale) => services
        .AddActorClusterService("seats")
        .AddAggregate<Seat>()
        .AddWorkflows(tasks => tasks
            .AddOrchestratorFunc<string, int>("book", (context, seat) => BookAsync(context, seat, beforeSale))
            .AddActivityFunc("charge", _ => Task.CompletedTask)
            .AddActivityFunc("refund", context => refund(context.InstanceId)));

    private static Task<int> BookAsync(TaskOrchestrationContext context, string id, Action<string> beforeSale) =>
        context.WithCompensationAsync(async undo =>
        {
            undo.Add("refund", () => context.CallActivityAsync("refund"));
            await context.CallActivityAsync("charge");
            undo.Add("release", () => context.UpdateAsync(id, (Seat? _) => new ISeatEvent[] { new SeatReleased() }, seat => seat!.Status));
            await context.UpdateAsync(id, (Seat? _) => new ISeatEvent[] { new SeatHeld() }, seat => seat!.Status);
            if (!await context.WaitForExternalEvent<bool>("confirmed"))
            {
                throw new TimeoutException("the customer has left");
            }

            return await context.UpdateAsync<Seat, int>(id, Sell, seat => seat!.Views);

            ISeatEvent[] Sell(Seat? seat)
            {
                beforeSale(id);
                return seat?.Status == "held" ? [new SeatSold()] : [];
            }
        });

    internal sealed record SeatHeld : ISeatEvent;

    internal sealed record SeatViewed : ISeatEvent;

    internal sealed record SeatSold : ISeatEvent;

    internal sealed record SeatReleased : ISeatEvent;

    internal sealed record Seat(string Status, int Views)
    {
        public static Seat Create(SeatHeld held) => new("held", 0);

        public Seat Apply(SeatViewed viewed) => this with { Views = Views + 1 };

        public Seat Apply(SeatSold sold) => this with { Status = "sold" };

        public Seat Apply(SeatReleased released) => this with { Status = "released" };
    }
}
