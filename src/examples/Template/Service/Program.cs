using ActorCluster.Hosting;

var builder = WebApplication.CreateBuilder(args);
var postgres = builder.Configuration.GetConnectionString("Postgres");
if (builder.Configuration.GetConnectionString("ActorCluster") is null && postgres is null)
{
    builder.Services.AddActorCluster();   // an embedded cluster of one
}
else
{
    builder.Services.AddActorClusterClient();   // needs "ActorCluster": instances that share a database must share a cluster
}

builder.Services.AddOrders(postgres);

var app = builder.Build();
app.UseActorClusterErrors();   // a refusal becomes 409, and the cluster's outage 503, with problem details
app.MapPost("/orders/{id}", async (string id, OrderPlaced order, OrderService orders) =>
{
    if (!IsId(id))
    {
        return Results.BadRequest("an order's ID has at most 100 characters, and no control characters");
    }

    if (string.IsNullOrWhiteSpace(order.Item) || order.Item.Length > 1000 || order.Total == 0)
    {
        return Results.BadRequest("an order needs an item of at most 1000 characters, and a total");
    }

    return await orders.PlaceAsync(id, order) ? Results.Text("accepted") : Results.Conflict($"order {id} exists already");
});
app.MapDelete("/orders/{id}", async (string id, OrderService orders) =>
    await orders.CancelAsync(id) is null ? Results.NotFound() : Results.Text("canceled"));
app.MapGet("/orders/{id}/changes", OrderChanges.FollowAsync);
app.MapGet("/orders/{id}/live", () => Results.Content(OrderPage.Html, "text/html"));
app.MapGet("/orders", async (OrderService orders, CancellationToken stop, uint minTotal = 0, string after = "") =>
    IsId(after) ? Results.Ok(await orders.ListAsync(minTotal, after, stop)) : Results.BadRequest("'after' is no order's ID"));
app.MapHealthChecks("/health");
return await app.RunOrCheckAsync(args);   // "dotnet Service.dll check" compares this build with production, and starts nothing

static bool IsId(string text) => text.Length <= 100 && !text.Any(char.IsControl);
