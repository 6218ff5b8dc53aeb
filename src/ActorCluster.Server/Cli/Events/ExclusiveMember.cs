using System.Diagnostics;
using ActorCluster.Client.Wire;

namespace ActorCluster.Server.Cli;

/// <summary><c>subscribe --group --exclusive</c>: a member that gets all events, and acknowledges what its output's reader took.</summary>
internal sealed class ExclusiveMember(ClusterCalls nodes, string path, string member, EventPrinter printer)
{
    // Of a slow reader: before the events are handed to another member.
    private static readonly TimeSpan AcknowledgeWithin = TimeSpan.FromSeconds(5);

    private readonly GroupCalls _group = new(nodes, path, member);

    /// <param name="ending">Ends the waiting for events.</param>
    /// <param name="cancellation">Ends everything, acknowledgements too.</param>
    public async Task RunAsync(CancellationToken ending, CancellationToken cancellation)
    {
        while (!printer.IsDone && !ending.IsCancellationRequested)
        {
            await TakeNextAsync(ending, cancellation);
        }
    }

    private async Task TakeNextAsync(CancellationToken ending, CancellationToken cancellation)
    {
        var fetched = await _group.FetchAsync(printer.Left, redeliverAfter: null, ending);
        var began = Stopwatch.GetTimestamp();
        var (seen, last) = (0L, 0L);
        foreach (var each in fetched.GetProperty("events").EnumerateArray())
        {
            last = each.GetProperty("offset").GetInt64();

            // A member that holds events is handed all of them again, whatever it asks for.
            if (printer.IsDone || Stopwatch.GetElapsedTime(began) > AcknowledgeWithin
                || !await printer.PrintAsync(each.GetRawText(), cancellation))
            {
                break;
            }

            seen = last;
        }

        if (seen > 0)
        {
            await _group.AcknowledgeAsync(seen, cancellation);
        }

        if (seen < last && printer.IsDone)
        {
            // Other members get the events that were not printed.
            await nodes.SendAsync(_group.Release(), Repetition.Idempotent, cancellation);
        }
    }
}
