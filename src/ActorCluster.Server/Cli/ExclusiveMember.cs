using System.Diagnostics;
using System.Text.Json;
using ActorCluster.Server.Client;

namespace ActorCluster.Server.Cli;

/// <summary><c>subscribe --group --exclusive</c>: a member that gets all events, and acknowledges what its output's reader took.</summary>
internal sealed class ExclusiveMember(Reconnection nodes, string path, string member, EventPrinter printer)
{
    // Of a slow reader: before the events are handed to another member.
    private static readonly TimeSpan AcknowledgeWithin = TimeSpan.FromSeconds(5);

    /// <summary>The last offset that was printed, until its acknowledgement is answered; otherwise 0.</summary>
    private long _unacknowledged;

    /// <param name="ending">Ends the waiting for events.</param>
    /// <param name="cancellation">Ends everything, acknowledgements too.</param>
    public async Task RunAsync(CancellationToken ending, CancellationToken cancellation)
    {
        while (_unacknowledged > 0 || (!printer.IsDone && !ending.IsCancellationRequested))
        {
            try
            {
                await (_unacknowledged > 0 ? AcknowledgeAsync(cancellation) : TakeNextAsync(ending, cancellation));
            }
            catch (Exception e) when (nodes.GoesOnAfter(e))
            {
                await nodes.MoveOnAsync(e.Message, _unacknowledged > 0 ? cancellation : ending);
            }
        }
    }

    private async Task TakeNextAsync(CancellationToken ending, CancellationToken cancellation)
    {
        var fetched = await PostAsync("fetch", new { member, max = printer.Left, waitMs = nodes.LongestWaitMs }, ending);
        await nodes.LeaveIfCutOffAsync(fetched, ending);
        var began = Stopwatch.GetTimestamp();
        var (seen, last) = (0L, 0L);
        foreach (var each in fetched.GetProperty("events").EnumerateArray())
        {
            last = each.GetProperty("offset").GetInt64();

            // A member that holds events is handed all of them again, whatever it asks for.
            if (printer.IsDone || Stopwatch.GetElapsedTime(began) > AcknowledgeWithin
                || !await printer.PrintAsync(each.GetRawText(), last, cancellation))
            {
                break;
            }

            seen = last;
        }

        if (seen > 0)
        {
            _unacknowledged = seen;
            await AcknowledgeAsync(cancellation);
        }

        if (seen < last && printer.IsDone)
        {
            // Other members get the events that were not printed, once this one has fetched them again for a moment only.
            await PostAsync("fetch", new { member, max = 1, redeliverAfterMs = 1 }, cancellation);
        }
        else if (fetched.GetProperty("busyWith").ValueKind == JsonValueKind.String)
        {
            await Task.Delay(Reconnection.Pause, ending);
        }
    }

    private async Task AcknowledgeAsync(CancellationToken cancellation)
    {
        await PostAsync("ack", new { member, offset = _unacknowledged }, cancellation);
        _unacknowledged = 0;
    }

    private async Task<JsonElement> PostAsync(string action, object body, CancellationToken cancellation)
    {
        using var response = await nodes.SendAsync(HttpMethod.Post, $"{path}/{action}", JsonSerializer.Serialize(body), cancellation);
        return await ApiCalls.ReadForMemberAsync(response, cancellation);
    }
}
