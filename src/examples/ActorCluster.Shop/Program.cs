using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Shop;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddSingleton<Bank>();
builder.Services.AddActorCluster(options => options.AddSaga(OrderSaga.Definition).AddProjection<Sales>());
builder.Services.AddConsumer<Shipping>("orders", "shipping", consumer => consumer.SkipOtherTypes = true);

var app = builder.Build();
app.MapActorCluster("/cluster");
app.MapHealthChecks("/health");
app.MapPost("/orders/{id}", async (string id, Order order, IActorCluster cluster, CancellationToken stop) =>
{
    try
    {
        await cluster.Sagas.StartAsync("order", order, id, stop);
        return Results.Text((await cluster.Sagas.WaitForEndAsync(id, stop)).Status.ToString());
    }
    catch (ActorClusterException failure)
    {
        // After an unknown outcome the customer can safely repeat the request: the ID starts one saga at most.
        var status = failure.Code switch { ErrorCodes.Invalid => 400, ErrorCodes.Conflict => 409, _ => 503 };
        return Results.Problem(failure.Message, statusCode: status);
    }
});
app.MapGet("/orders", async (IActorCluster cluster) => (await cluster.QueryAsync("SELECT id, status FROM orders ORDER BY id")).Rows);
app.MapGet("/sales", async (IActorCluster cluster) => (await cluster.QueryAsync("SELECT day, orders, total FROM sales ORDER BY day")).Rows);
app.MapGet("/shipments", (IActorCluster cluster) => cluster.Topics.ReadAsync("shipments").Select(each => each.DataAs<Shipment>()));
app.Run();
