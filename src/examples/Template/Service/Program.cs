using ActorCluster.Hosting;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddActorCluster();   // an embedded cluster of one; or AddActorClusterClient("n1:2379,n2:2379,n3:2379")
builder.Services.AddOrders(builder.Configuration.GetConnectionString("Orders") ?? "Data Source=orders.db");

var app = builder.Build();
app.MapPost("/orders/{id}", async (string id, OrderPlaced order, OrderService orders) =>
{
    if (id.Length > 100 || id.Any(char.IsControl))
    {
        return Results.BadRequest("an order's ID has at most 100 characters, and no control characters");
    }

    if (string.IsNullOrWhiteSpace(order.Item) || order.Item.Length > 1000 || order.Total == 0)
    {
        return Results.BadRequest("an order needs an item of at most 1000 characters, and a total");
    }

    return await orders.PlaceAsync(id, order) ? Results.Text("accepted") : Results.Conflict($"order {id} exists already");
});
app.MapDelete("/orders/{id}", async (string id, OrderService orders) => await orders.CancelAsync(id) switch
{
    null => Results.NotFound(),
    { Status: "canceled" } => Results.Text("canceled"),
    var order => Results.Conflict($"order {id} is {order.Status}"),
});
app.MapGet("/orders/{id}/changes", (string id, OrderService orders, CancellationToken stop) =>
    TypedResults.ServerSentEvents(orders.WatchAsync(id, stop)));
app.MapGet("/orders", (uint? minTotal, OrderService orders, CancellationToken stop) => orders.ListAsync(minTotal ?? 0, stop));
app.MapHealthChecks("/health");
return await app.RunOrCheckAsync(args);   // "dotnet Service.dll check" compares this build with production, and starts nothing
