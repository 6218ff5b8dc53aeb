using System.Text.Json;
using ActorCluster;
using ActorCluster.Hosting;
using ActorCluster.ReadModels;
using ActorCluster.Sagas;
using ActorCluster.Shop;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddSingleton<Bank>();
builder.Services.AddActorCluster(options => options
    .AddProjection<Sales>()
    .AddSaga<OrderSaga>("order", saga => saga
        .Step("reserve", order => order.ReserveAsync, order => order.ReleaseAsync)
        .Step("pay", order => order.PayAsync)
        .With(definition => definition.PublishingTo("orders"))));

var app = builder.Build();
app.MapActorCluster("/cluster");
app.MapHealthChecks("/health");
app.MapPost("/orders/{id}", async (string id, Order order, ISagas sagas) =>
{
    (await sagas.StartAsync(id, "order", JsonSerializer.Serialize(order))).EnsureSuccess();
    var ended = await sagas.WhenEndedAsync(id);
    return ended!.Status.ToString();
});
app.MapGet("/orders", async (IReadModels models, CancellationToken stop) =>
{
    var (table, _) = await models.QueryAsync("SELECT id, status FROM orders ORDER BY id", null, 100, Consistency.Linearizable, stop);
    return table!.Rows;
});
app.MapGet("/sales", async (IReadModels models, CancellationToken stop) =>
{
    var (table, _) = await models.QueryAsync("SELECT day, orders, total FROM sales ORDER BY day", null, 100, Consistency.Linearizable, stop);
    return table!.Rows;
});
app.Run();
