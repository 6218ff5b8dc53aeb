using System.IO.Pipelines;
using System.Threading.Channels;
using ActorCluster.Audit;
using ActorCluster.Core.Audit;
using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Kafka.Serving;

namespace ActorCluster.Kafka.Apis;

/// <summary>
/// Serves one client. Requests take effect and are answered in their order. Only produce requests are read ahead, so that several can
/// share a commit; any other request waits for all before it.
/// </summary>
internal sealed class Connection(
    IDuplexPipe transport, Session session, Handlers handlers, ProduceApi produce, Uploads uploads, KafkaLimits limits, KafkaAudit audit)
{
    /// <summary>A request may have batches for several partitions, and a batch that is too large deserves its error code.</summary>
    private const int BatchesInFrame = 8;
    private const int MaxReadAhead = 16;

    private readonly Channel<(Task<FrameWriter?> Response, TaskCompletionSource Sent)> _pending =
        Channel.CreateBounded<(Task<FrameWriter?>, TaskCompletionSource)>(MaxReadAhead);

    /// <summary>Ends when the client does or has logged in to another space, or with the reason for closing the connection.</summary>
    public async Task ServeAsync(CancellationToken stopping)
    {
        var sending = SendAllAsync();
        try
        {
            await ReceiveAllAsync(stopping);
        }
        finally
        {
            _pending.Writer.Complete();
            await sending;
        }
    }

    private static FrameWriter Respond(RequestHeader request, object response, int version)
    {
        var writer = new FrameWriter { IsFlexible = ApiTable.IsFlexible(request) };
        writer.Number(request.Correlation);

        // A client must be able to read this header before it knows the broker's versions.
        if (request.Key != ApiTable.ApiVersionsKey)
        {
            writer.EndOfFields();
        }

        Layout.Write(response, writer, version);
        return writer;
    }

    private int MaxFrameBytes() => session.MaySendLargeFrames
        ? (int)Math.Min(1L << 30, (long)BatchesInFrame * limits.MaxRequestBytes)
        : MemoryBudget.SmallBytes;

    /// <summary>Reads are not canceled when the client closes: with acks=0, its last requests may still be in the buffer.</summary>
    private async Task ReceiveAllAsync(CancellationToken stopping)
    {
        var input = new FrameInput(transport.Input, uploads, produce.Mute, session.Abort);
        session.Seen = new(input);
        for (var before = Task.CompletedTask; await NextFrameAsync(input, stopping) is { } frame;)
        {
            var sent = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var response = HandleAsync(frame, before, begun);
            await _pending.Writer.WriteAsync((response, sent));
            await Task.WhenAny(begun.Task, before = sent.Task);
            if (response.IsFaulted || response.IsCanceled || session.Refusal is not null || session.OtherSpace is not null)
            {
                return;
            }
        }
    }

    private Task<Frame?> NextFrameAsync(FrameInput input, CancellationToken stopping)
    {
        var moved = session.Unanswered;
        session.Unanswered = null;
        return moved is null ? input.ReadAsync(MaxFrameBytes, stopping) : Task.FromResult<Frame?>(Frame.CopyOf(moved));
    }

    /// <summary>Keeps an admitted request for another space, if the connection must go there.</summary>
    private bool TryMove(Frame frame)
    {
        session.Unanswered = session.OtherSpace is null ? null : frame.Bytes.ToArray();
        return session.Unanswered is not null;
    }

    /// <param name="frame">The request, which is disposed of here.</param>
    /// <param name="before">Completes when all earlier responses are sent.</param>
    /// <param name="begun">Completed if the next request may be read before this one is answered.</param>
    /// <returns>Null if the request has no response.</returns>
    private async Task<FrameWriter?> HandleAsync(Frame frame, Task before, TaskCompletionSource begun)
    {
        using var used = frame;
        if (session.ExpectsToken)
        {
            session.ExpectsToken = false;
            await session.LogInAsync(frame.Bytes);
            audit.NoteUser();
            return new FrameWriter();
        }

        var reader = new FrameReader(frame.Bytes);
        var header = (RequestHeader)Layout.Read(typeof(RequestHeader), reader, 0);
        reader.IsFlexible = ApiTable.IsFlexible(header);
        reader.EndOfFields();
        if (ApiTable.Produce.Has(header))
        {
            await session.AdmitAsync();
            if (TryMove(frame))
            {
                return null;
            }

            var batches = (ProduceRequest)Layout.Read(typeof(ProduceRequest), reader, header.Version);
            var producing = produce.HandleAsync(batches, header.Version);
            begun.SetResult();
            return await producing is { } produced ? audit.Note(typeof(ProduceRequest), Respond(header, produced, header.Version)) : null;
        }

        if (ApiTable.Find(header) is not { } api)
        {
            // The client then asks again in a version from this list.
            return header.Key == ApiTable.ApiVersionsKey
                ? Respond(header, ApiTable.Versions with { Error = KafkaError.UnsupportedVersion }, 0)
                : throw new FormatException($"version {header.Version} of Kafka's API {header.Key} is not supported");
        }

        var request = Layout.Read(api.Request, reader, header.Version);
        await before;
        await (api.NeedsLogin ? session.AdmitAsync() : Task.CompletedTask);
        if (TryMove(frame))
        {
            return null;
        }

        session.Request = header;
        var call = AuditedCall.Current = audit.Begin(api);
        try
        {
            return audit.Note(api.Request, Respond(header, await api.HandleAsync(handlers, session, request), header.Version));
        }
        finally
        {
            // This does nothing after a response.
            call?.End(AuditOutcome.Failed, "the connection was closed");
        }
    }

    /// <summary>After a failure nothing more is sent.</summary>
    private async Task SendAllAsync()
    {
        Task? failed = null;
        await foreach (var (response, sent) in _pending.Reader.ReadAllAsync())
        {
            var sending = failed is null ? SendAsync(response) : response;
            await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (failed is null && !sending.IsCompletedSuccessfully)
            {
                failed = sending;
                audit.NoteClosing(sending.Exception?.InnerException);
                session.Abort();
            }

            session.EndResponse();
            sent.SetResult();
        }

        await (failed ?? Task.CompletedTask);
    }

    private async Task SendAsync(Task<FrameWriter?> response)
    {
        if (await response is { } writer)
        {
            writer.CopyTo(transport.Output);
            await transport.Output.FlushAsync();
        }
    }
}
