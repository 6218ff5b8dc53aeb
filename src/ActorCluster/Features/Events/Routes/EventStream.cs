using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using ActorCluster.Core.Events;
using ActorCluster.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Events.Routes;

/// <summary>A topic as server-sent events (HTML standard, §9.2): a client that reconnects goes on behind its last id.</summary>
internal static class EventStream
{
    public const string MediaType = "text/event-stream";

    private static readonly TimeSpan KeepAliveEvery = TimeSpan.FromSeconds(15);

    /// <summary>Writes pages until the client goes or the node stops. The next page is read when the client has taken this one.</summary>
    /// <param name="context">The request.</param>
    /// <param name="pages">The events.</param>
    /// <param name="memory">Has room for the page that was read last.</param>
    /// <param name="lastId">Where a client goes on that loses the connection before its first event; null: where it began.</param>
    /// <param name="view">Which of them go out, and how.</param>
    public static async Task WriteAsync(
        HttpContext context, IAsyncEnumerable<List<Event>> pages, SubscriberMemory memory, long? lastId, EventSelection view)
    {
        var (gone, body) = (context.RequestAborted, context.Response.BodyWriter);
        context.Response.ContentType = MediaType;
        context.Response.Headers["X-Accel-Buffering"] = "no"; // Otherwise nginx holds events back until its buffer is full.
        context.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
        await context.Response.StartAsync(gone);
        foreach (var warning in IgnoredNames.InDescribedQuery(context) ?? [])
        {
            Encoding.UTF8.GetBytes($": {warning}\n\n", body);
        }

        if (lastId is not null)
        {
            WritePosition(body, lastId.Value, view);
        }

        await body.FlushAsync(gone);
        await context.Response.Body.FlushAsync(gone); // Behind middleware, a writer that has no bytes does not send the headers.
        var frames = new Pipe(new PipeOptions(pauseWriterThreshold: 0, minimumSegmentSize: 16 << 10, useSynchronizationContext: false));
        await using var reader = pages.GetAsyncEnumerator(gone);
        try
        {
            while (await KeepAliveUntilAsync(reader.MoveNextAsync().AsTask(), body))
            {
                gone.ThrowIfCancellationRequested(); // The caller may have lost the permission for this page.
                WritePage(frames.Writer, reader.Current, view);
                reader.Current.Clear();
                await SendAsync(frames, body, memory, gone);
                memory.Release();
            }
        }
        catch (Exception cause) when (cause is EventsRemovedException or ReadUnavailableException { IsOfDisk: true })
        {
            // The client reconnects, and is then answered with the error.
            Encoding.UTF8.GetBytes($": {PlainText.OneLine(cause.Message)}\n\n", body);
        }
    }

    /// <summary>An event in the stream. A line break would end its field and begin another: in the type it becomes its escape.</summary>
    internal static void WriteFrame(IBufferWriter<byte> body, Utf8JsonWriter json, EventReply reply, bool isNamed = true)
    {
        var type = reply.Event.Type.Replace("\r", "\\r", StringComparison.Ordinal).Replace("\n", "\\n", StringComparison.Ordinal);
        Encoding.UTF8.GetBytes($"id: {reply.Event.Offset.Value}\n{(isNamed && type.Length > 0 ? $"event: {type}\n" : "")}data: ", body);
        reply.WriteTo(json);
        json.Flush();
        json.Reset();
        body.Write("\n\n"u8);
    }

    private static void WritePage(IBufferWriter<byte> body, List<Event> page, EventSelection view)
    {
        using var json = new Utf8JsonWriter(body, EventJson.Writing);
        foreach (var each in view.Of(page))
        {
            WriteFrame(body, json, each, view.IsNamed);
        }

        // This also shows a proxy that the stream lives while all events are left out.
        if (page is [.., var last] && !view.Includes(last))
        {
            WritePosition(body, last.Offset.Value, view);
        }
    }

    private static void WritePosition(IBufferWriter<byte> body, long offset, EventSelection view) => Encoding.UTF8.GetBytes(
        view.HasPositionEvents ? $"id: {offset}\nevent: actorcluster.position\ndata: {offset}\n\n" : $"id: {offset}\n\n", body);

    /// <summary>In pieces, so that a slow client is not taken for one that stands still.</summary>
    private static async ValueTask SendAsync(Pipe frames, PipeWriter body, SubscriberMemory memory, CancellationToken gone)
    {
        await frames.Writer.FlushAsync(gone);
        while (frames.Reader.TryRead(out var read))
        {
            var piece = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, MemoryBudget.SmallBytes));
            foreach (var segment in piece)
            {
                body.Write(segment.Span);
            }

            frames.Reader.AdvanceTo(piece.End);
            await body.FlushAsync(gone);
            memory.Moved();
        }
    }

    private static async Task<bool> KeepAliveUntilAsync(Task<bool> next, PipeWriter body)
    {
        while (true)
        {
            await ((Task)next).WaitAsync(KeepAliveEvery).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (next.IsCompleted)
            {
                return await next;
            }

            body.Write(": still here\n\n"u8);
            await body.FlushAsync();
        }
    }
}
