using ActorCluster.ActorStores.Wire;
using ActorCluster.AkkaPlugins.Connections;
using ActorCluster.Client;
using Akka;
using Akka.Event;
using Akka.Streams;
using Akka.Streams.Dsl;
using Akka.Util;

namespace ActorCluster.AkkaPlugins.Queries;

/// <summary>Makes a stream of a query's pages. Its only state is the next request, which any node can answer.</summary>
internal sealed class PageSource(Connection connection, int pageSize, ILoggingAdapter log)
{
    /// <summary>The buffer looks one item ahead, so that the stream completes without further demand.</summary>
    public Source<T, NotUsed> Of<T>(PageRequest first, Func<PageReply, IEnumerable<T>> items) =>
        Source.UnfoldAsync(first, request => Task.Run(() => StepAsync(request))).SelectMany(items).Buffer(1, OverflowStrategy.Backpressure);

    private async Task<Option<(PageRequest, PageReply)>> StepAsync(PageRequest request)
    {
        if (request.After >= request.Through)
        {
            return Option<(PageRequest, PageReply)>.None;
        }

        var next = request.Clone();
        try
        {
            if (next.CountsBack)
            {
                (next.After, next.Through) = await CountBackAsync(request);
            }

            (next.CountsBack, next.Max) = (false, pageSize);
            var page = await connection.ReadAsync(next);
            (next.After, next.Through) = (page.Next, next.Waits ? next.Through : Math.Min(next.Through, page.End));
            return (next, page);
        }
        catch (ActorClusterException failure)
            when (request.Waits && failure.Code == ErrorCodes.Unavailable && !connection.Closed.IsCancellationRequested)
        {
            log.Warning("A live query waits: {0}", failure.Message);
            return (next, new PageReply());
        }
    }

    private async Task<(long After, long Through)> CountBackAsync(PageRequest request)
    {
        var (back, through) = (request.Clone(), request.Through);
        back.Waits = false;
        do
        {
            var page = await connection.ReadAsync(back);
            (back.Through, back.Max) = (page.Next, back.Max - page.Counted);
            through = request.Waits ? through : Math.Min(through, page.End);
        }
        while (back.Max > 0 && back.Through > 0);
        return (back.Through, through);
    }
}
