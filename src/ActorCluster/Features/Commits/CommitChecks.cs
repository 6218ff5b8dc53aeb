using ActorCluster.Access;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Wire.Commits;
using ActorCluster.Core;
using ActorCluster.Http;
using ActorCluster.Settings;
using ActorCluster.Workflows;
using Google.Protobuf;

namespace ActorCluster.Commits;

/// <summary>What a node does with every commit before it enters the log, by the declarations of <see cref="CommitParts"/>.</summary>
internal sealed class CommitChecks(RequestSettings limits, WorkflowService workflows)
{
    /// <exception cref="BadRequestException">A field is unknown. It could be a condition.</exception>
    public static CommitRequest Parse(byte[] message)
    {
        var request = CommitRequest.Parser.ParseFrom(message);
        RequireKnown(message);
        return request;
    }

    /// <inheritdoc cref="Parse" path="/exception"/>
    public static void RequireKnown(ReadOnlyMemory<byte> message)
    {
        if (WireSchema.Of(CommitRequest.Descriptor).FindUnknown(message) is { } unknown)
        {
            throw new BadRequestException($"the commit has a part that is not known: {unknown}");
        }
    }

    /// <summary>A caller needs the permission for each part.</summary>
    /// <exception cref="BadRequestException">A part is malformed.</exception>
    public static async ValueTask AuthorizeAsync(Caller caller, CommitRequest request)
    {
        foreach (var (part, item) in CheckedItemsOf(request))
        {
            await part.AuthorizeItemAsync(caller, item);
        }
    }

    /// <summary>
    /// Adds what only the node knows, to a copy. Events and workflows without a trace of their own continue the caller's. A cached state
    /// from another log gets a version that no stream has, so its client sees a conflict, and reads the stream.
    /// </summary>
    /// <param name="request">The commit.</param>
    /// <param name="logId">See <c>RequiredLog.OfCachedStates</c>.</param>
    /// <param name="trace">The caller's; null for none.</param>
    public static CommitRequest Complete(CommitRequest request, ulong logId, TraceContext? trace)
    {
        if (trace is null && !request.StreamConditions.Any(IsForeign))
        {
            return request;
        }

        request = request.Clone();
        foreach (var stream in request.StreamConditions.Where(IsForeign))
        {
            stream.LogId = 0;
            stream.Version = long.MaxValue;
        }

        foreach (var batch in request.Publish.Where(batch => Lacks(batch.Traceparent)))
        {
            batch.Traceparent = trace!.Parent;
            batch.Tracestate = trace.State;
        }

        foreach (var start in request.StartWorkflows.Where(start => Lacks(start.Traceparent)))
        {
            start.Traceparent = trace!.Parent;
            start.Tracestate = trace.State;
        }

        return request;

        bool IsForeign(StreamCondition stream) => stream.LogId != 0 && stream.LogId != logId;

        bool Lacks(string parent) => trace is not null && TraceContext.Parse(parent, null) is null;
    }

    /// <param name="request">The commit.</param>
    /// <param name="mayBeEmpty">Whether it only records the result of a step.</param>
    /// <exception cref="BadRequestException">The commit is malformed, or exceeds a limit. The message names the place.</exception>
    public void Check(CommitRequest request, bool mayBeEmpty = false)
    {
        var items = CheckedItemsOf(request);
        if (items.Count == 0 && !mayBeEmpty)
        {
            throw new BadRequestException("the commit is empty: give conditions, put, delete, publish, start or startWorkflows");
        }

        CheckTogether(request);
        Span<int> counts = stackalloc int[(int)Tally.Streams + 1];
        foreach (var (part, item) in items)
        {
            counts[(int)part.Tally] += part.WeightOf(item);
            if (ProblemOf(part.Tally, counts[(int)part.Tally]) is { } problem)
            {
                throw new BadRequestException(problem);
            }

            if (part.PayloadOf(item) is var (name, bytes) && bytes > workflows.Settings.MaxPayloadBytes)
            {
                throw new BadRequestException(workflows.OversizedPayload(name, bytes).Message);
            }
        }
    }

    private static List<(CommitPart Part, object Item)> CheckedItemsOf(CommitRequest request)
    {
        List<(CommitPart, object)> all = [];
        foreach (var part in CommitParts.All)
        {
            var items = part.ItemsIn(request);
            for (var i = 0; i < items.Count; i++)
            {
                try
                {
                    part.CheckItem(items[i]!);
                    all.Add((part, items[i]!));
                }
                catch (BadRequestException wrong) when (part.Field.IsRepeated)
                {
                    throw new BadRequestException($"{part.Field.JsonName}[{i}]: {wrong.Message}");
                }
            }
        }

        return all;
    }

    private static void CheckTogether(CommitRequest request)
    {
        HashSet<ByteString> keys = [];
        if (request.Put.Select(put => put.Key).Concat(request.Delete).FirstOrDefault(key => !keys.Add(key)) is { } twice)
        {
            throw new BadRequestException($"key '{PlainText.OneLine(twice.ToStringUtf8())}' is written twice: put or delete it once");
        }

        if (request.Forget.FirstOrDefault(AppendsTo) is { } both)
        {
            throw new BadRequestException($"the commit forgets a stream of topic '{both.Topic}', and appends to it: use another topic");
        }

        bool AppendsTo(StreamToForget stream) =>
            request.Publish.Any(batch => batch.Topic == stream.Topic && batch.Events.Any(each => each.Key == stream.Key));
    }

    private string? ProblemOf(Tally tally, int count) => tally switch
    {
        Tally.Streams => count > CommitDraft.MaxStreams ? $"a commit has conditions on at most {CommitDraft.MaxStreams} streams" : null,
        _ when tally == Tally.None || count <= limits.MaxOperations => null,
        Tally.Forgotten =>
            $"a commit forgets at most {limits.MaxOperations} streams and instances: see actorcluster.requests.max-operations",
        _ => $"a commit has at most {limits.MaxOperations} each of conditions, key writes and starts: "
            + "see actorcluster.requests.max-operations",
    };
}
