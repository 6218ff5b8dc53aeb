using ActorCluster.Client;
using ActorCluster.EntityFrameworkCore;
using ActorCluster.Hosting;
using ActorCluster.Workflows;
using Microsoft.DurableTask;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.MultiNode.Tests.Formats;

/// <summary>The service that record-service has run. Its model must keep matching the database, and its workflow the histories.</summary>
internal static class RecordedService
{
    [Topic("parcels")]
    internal interface IParcelEvent;

    /// <summary>The recording throws here to park a stream, and kills its process here to interrupt a check.</summary>
    public static Action<IParcelEvent>? BeforeFold { get; set; }

    public static void AddTable(IServiceCollection services, string file) => services
        .AddDbContext<ParcelDb>(db => db.UseSqlite($"Data Source={file};Pooling=false"))
        .AddAggregate<Parcel>().AddAggregateTables<ParcelDb>();

    /// <param name="services">The worker's services.</param>
    /// <param name="unload">The compensation, which gets the instance's ID.</param>
    public static void AddWorker(IServiceCollection services, Func<string, Task> unload) => services
        .AddWorkflows(tasks => tasks
            .AddOrchestratorFunc<string, string>("deliver", DeliverAsync)
            .AddActivityFunc("load", _ => Task.CompletedTask)
            .AddActivityFunc("unload", context => unload(context.InstanceId)))
        .LimitActivity("load", new() { MaxConcurrent = 3 });

    private static async Task<string> DeliverAsync(TaskOrchestrationContext context, string parcel)
    {
        var signer = "";
        await context.WithCompensationAsync(async scope =>
        {
            scope.Add("unload", () => context.CallActivityAsync("unload"));
            await context.CallActivityAsync("load");
            signer = await context.WaitForExternalEvent<string>("signed");
        });
        await context.CommitAsync(new AtomicCommit().Publish(parcel, new Delivered(signer)));
        return signer;
    }

    internal sealed record Weighed(int Grams) : IParcelEvent;

    internal sealed record Delivered(string Signer) : IParcelEvent;

    internal sealed record Signature(string Name);

    internal sealed record Parcel(string Id, int Grams, List<Signature> Signatures)
    {
        public static Parcel Create(Weighed weighed)
        {
            BeforeFold?.Invoke(weighed);
            return new("", weighed.Grams, []);
        }

        public Parcel Apply(Delivered delivered)
        {
            BeforeFold?.Invoke(delivered);
            return this with { Signatures = [.. Signatures, new(delivered.Signer)] };
        }
    }

    /// <summary>With a code version, a later build begins no check of its own, and must resume the recorded one.</summary>
    internal sealed class ParcelDb(DbContextOptions<ParcelDb> options) : DbContext(options)
    {
        public DbSet<Parcel> Parcels => Set<Parcel>();

        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.AddActorClusterTables().AggregateTable<Parcel>().HasCodeVersion(1);
    }
}
