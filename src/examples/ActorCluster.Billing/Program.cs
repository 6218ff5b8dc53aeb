// Start a cluster with `actorcluster up`, and then this program once for each command. Kill workers and nodes in between as you like.
//   work         runs a worker; start as many as you want
//   order 12     stocks the warehouse and starts twelve subscriptions, in which a month lasts a second
//   audit 12     waits for their end and checks the books
// Add --Endpoints=HOST:PORT,… for another cluster, and --Month=00:00:05 for slower months.
using ActorCluster.Billing;
using ActorCluster.Hosting;
using ActorCluster.Workflows;

var builder = Host.CreateApplicationBuilder(args);
builder.Logging.SetMinimumLevel(LogLevel.Warning);
builder.Services.AddActorClusterClient(builder.Configuration["Endpoints"] ?? "127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379");
if (args is ["work", ..])
{
    builder.Services.AddActorClusterService("billing", ReleaseDefaults.V0_11);
    builder.Services.AddWorkflows(tasks => tasks
        .AddOrchestrator<Subscription>().AddActivity<Reserve>().AddActivity<Release>().AddActivity<Charge>());
    await builder.Build().RunAsync();
    return 0;
}

if (args is not ["order" or "audit", var number, ..] || !int.TryParse(number, out var count))
{
    Console.Error.WriteLine("Usage: work | order COUNT | audit COUNT");
    return 2;
}

builder.Services.AddSingleton<Office>().AddWorkflowClient();
using var host = builder.Build();
var office = host.Services.GetRequiredService<Office>();
if (args[0] == "order")
{
    await office.OrderAsync(count, builder.Configuration.GetValue("Month", TimeSpan.FromSeconds(1)));
    return 0;
}

return await office.AuditAsync(count) ? 0 : 1;
