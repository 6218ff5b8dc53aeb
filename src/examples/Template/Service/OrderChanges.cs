using System.Net.ServerSentEvents;
using Microsoft.AspNetCore.Http;

/// <summary>An order's changes as server-sent events. <see cref="OrderPage"/> is their client.</summary>
public static class OrderChanges
{
    public static async Task FollowAsync(string id, OrderService orders, HttpContext http, IHostApplicationLifetime host)
    {
        // The status is the event's ID, so a browser that reconnects says whether it has seen the end.
        var order = await orders.WatchAsync(id, http.RequestAborted).FirstOrDefaultAsync();
        if (order is null || (order.Status != "placed" && order.Status == http.Request.Headers["Last-Event-ID"]))
        {
            http.Response.StatusCode = StatusCodes.Status204NoContent;
            return;
        }

        // The web server waits for open streams, so this one ends when the host stops. The browser goes on at another instance.
        using var end = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, host.ApplicationStopping);
        var changes = orders.WatchAsync(id, end.Token).Select(change => new SseItem<Order>(change) { EventId = change.Status });
        try
        {
            await TypedResults.ServerSentEvents(changes).ExecuteAsync(http);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            await http.Response.CompleteAsync();
        }
    }
}
