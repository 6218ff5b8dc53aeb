using System.Text.Unicode;
using ActorCluster.Events.Routes;
using ActorCluster.Http;
using ActorCluster.Kv.Wire;
using Google.Protobuf;
using static ActorCluster.Http.JsonBodies;
using CancelDelayed = ActorCluster.Core.Events.Topics.CancelDelayed;
using P = ActorCluster.Client.Wire.Commits;
using Publish = ActorCluster.Core.Events.Publish;
using RaiseWorkflowEvent = ActorCluster.Core.Workflows.RaiseWorkflowEvent;
using RequireDelivery = ActorCluster.Core.Events.Groups.RequireDelivery;
using RequireStreamVersion = ActorCluster.Core.Events.Streams.RequireStreamVersion;
using StartSaga = ActorCluster.Sagas.Wire.StartSaga;
using StartWorkflow = ActorCluster.Core.Workflows.StartWorkflow;
using Target = ActorCluster.Kv.Wire.Compare.Types.CompareTarget;

namespace ActorCluster.Commits;

/// <summary>Reads the request of commits.proto. It refuses the same values as <see cref="CommitJson"/>, in the same words.</summary>
internal static class CommitMessage
{
    /// <exception cref="BadRequestException">A field is unknown. It could be a condition.</exception>
    public static P.CommitRequest Parse(byte[] bytes)
    {
        var request = P.CommitRequest.Parser.ParseFrom(bytes);
        return WireSchema.Of(P.CommitRequest.Descriptor).FindUnknown(bytes) is { } unknown
            ? throw new BadRequestException($"the commit has a part that is not known: {unknown}")
            : request;
    }

    /// <param name="request">The request.</param>
    /// <param name="logId">The log whose cached states the conditions can confirm; 0 for none.</param>
    /// <exception cref="BadRequestException">The request is not a commit. The message names the place.</exception>
    public static ParsedCommit Read(P.CommitRequest request, ulong logId = 0) => new ParsedCommit(
        Items("conditions", request.Conditions, ConditionOf),
        [
            .. Items("put", request.Put, put =>
                new RequestOp { RequestPut = new() { Key = KeyOf(put.Key), Value = put.Value, Lease = put.Lease } }),
            .. Items("delete", request.Delete, key => new RequestOp { RequestDeleteRange = new() { Key = KeyOf(key) } }),
        ],
        Items("publish", request.Publish, BatchOf),
        Items("start", request.Start, StartOf))
    {
        StreamConditions = Items("streamConditions", request.StreamConditions, stream => ConditionOf(stream, logId)),
        Raises = Items("raiseEvents", request.RaiseEvents, raise =>
            new RaiseWorkflowEvent(NotEmpty(raise.Id, "id"), NotEmpty(raise.Name, "name"), Given(raise.Data, "data")?.ToStringUtf8())
            {
                IsOptional = raise.IfRunning,
            }),
        Cancellations = Items("cancelDelayed", request.CancelDelayed, delayed =>
            new CancelDelayed(NotEmpty(delayed.Topic, "topic"), NotEmpty(delayed.Key, "key"), delayed.Type)),
        WorkflowCancels = Items("cancelWorkflows", request.CancelWorkflows, cancel =>
            ParsedCommit.CancelOf(NotEmpty(cancel.Id, "id"), cancel.Reason)),
        Forgets = Items("forget", request.Forget, stream =>
            ParsedCommit.ForgetOf(NotEmpty(stream.Topic, "topic"), NotEmpty(stream.Key, "key"), stream.WorkflowIds)),
        Delivery = request.Acknowledge is { } held ? DeliveryOf(held) : null,
        NextTicket = request.Acknowledge?.NextTicket ?? 0,
        WorkflowStarts = Items("startWorkflows", request.StartWorkflows, WorkflowStartOf),
    }.Validated();

    /// <summary>A state from another log gets a version that no stream has. Its client sees a conflict, and reads the stream.</summary>
    private static RequireStreamVersion ConditionOf(P.StreamCondition stream, ulong logId)
    {
        var (topic, key) = (NotEmpty(stream.Topic, "topic"), NotEmpty(stream.Key, "key"));
        var condition = new RequireStreamVersion(topic, key, Within(stream.Version, "version"));
        if (stream.LogId == 0)
        {
            return condition;
        }

        return stream.LogId == logId
            ? condition with { LastOffset = Within(stream.LastOffset, "lastOffset") }
            : condition with { Version = long.MaxValue };
    }

    private static T[] Items<TWire, T>(string name, IList<TWire> wire, Func<TWire, T> read)
    {
        T[] items = wire.Count == 0 ? [] : new T[wire.Count];
        for (var i = 0; i < items.Length; i++)
        {
            try
            {
                items[i] = read(wire[i]);
            }
            catch (BadRequestException wrong)
            {
                throw new BadRequestException($"{name}[{i}]: {wrong.Message}");
            }
        }

        return items;
    }

    private static Compare ConditionOf(P.KeyCondition wire)
    {
        Compare condition = wire switch
        {
            { Exists: true } => new() { Version = 0, Result = Compare.Types.CompareResult.Greater },
            { HasExists: true } => new() { Version = 0 },
            { HasVersion: true } => new() { Version = Within(wire.Version, "version") },
            { HasModRevision: true } => new() { Target = Target.Mod, ModRevision = Within(wire.ModRevision, "modRevision") },
            { HasCreateRevision: true } => new() { Target = Target.Create, CreateRevision = Within(wire.CreateRevision, "createRevision") },
            { HasValue: true } => new() { Target = Target.Value, Value = wire.Value },
            _ => throw new BadRequestException("give exactly one of exists, version, modRevision, createRevision, value"),
        };
        condition.Key = KeyOf(wire.Key);
        return condition;
    }

    private static Publish BatchOf(Client.Wire.Topics.PublishRequest wire)
    {
        EventRequests.Addressable(NotEmpty(wire.Topic, "topic"));
        if (wire.Events.Count == 0)
        {
            throw new BadRequestException(EventBodies.NoEvents);
        }

        foreach (var each in wire.Events.Where(each => !each.IsBinary))
        {
            RequireJson(each.Data, "data");
        }

        try
        {
            return Core.Events.PublishCoding.Decode(wire.ToByteArray());
        }
        catch (FormatException unknown)
        {
            throw new BadRequestException(unknown.Message);
        }
    }

    private static StartSaga StartOf(P.SagaStart wire)
    {
        var trace = Core.TraceContext.Parse(wire.Traceparent, wire.Tracestate);
        return new()
        {
            Definition = NotEmpty(wire.Definition, "definition"),
            Id = NotEmpty(wire.Id, "id"),
            Input = Given(wire.Input, "input") ?? ByteString.Empty,
            MustBeNew = wire.MustBeNew,
            Traceparent = trace?.Parent ?? "",
            Tracestate = trace?.State ?? "",
        };
    }

    private static StartWorkflow WorkflowStartOf(P.WorkflowStart wire)
    {
        var start = ParsedCommit.StartOf(
            wire.Id, wire.Name, Given(wire.Input, "input")?.ToStringUtf8(), wire.HasVersion ? wire.Version : null,
            Core.TraceContext.Parse(wire.Traceparent, wire.Tracestate), wire.Anew);
        return wire.Tags.Count == 0 ? start : start with { Tags = wire.Tags };
    }

    private static RequireDelivery DeliveryOf(P.HeldEvent held) => new(
        NotEmpty(held.Topic, "topic"), NotEmpty(held.Group, "group"), NotEmpty(held.Member, "member"), held.Generation, held.Offset,
        (int)Within(held.Delivery, "delivery", 1, int.MaxValue));

    private static ByteString KeyOf(ByteString key) => key.IsEmpty ? throw new BadRequestException("the key is empty") : key;

    /// <summary>As in a JSON body, <c>null</c> stands for no value.</summary>
    private static ByteString? Given(ByteString json, string name) =>
        json.IsEmpty || json.Span.SequenceEqual("null"u8) ? null : RequireJson(json, name);

    private static ByteString RequireJson(ByteString json, string name) =>
        (Utf8.IsValid(json.Span) ? Client.Values.JsonSyntax.ProblemOf(json.Span) : "It is not UTF-8.") is { } problem
            ? throw new BadRequestException($"the {name} is not JSON: {problem}")
            : json;
}
