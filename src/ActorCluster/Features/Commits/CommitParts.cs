using System.Text.Unicode;
using ActorCluster.Access;
using ActorCluster.Client.Wire.Commits;
using ActorCluster.Core;
using ActorCluster.Core.Auth;
using ActorCluster.Core.Events;
using ActorCluster.Core.Events.Groups;
using ActorCluster.Core.Events.Streams;
using ActorCluster.Core.Forgetting;
using ActorCluster.Core.Kv;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Workflows;
using ActorCluster.Events;
using ActorCluster.Events.Routes;
using ActorCluster.Http;
using ActorCluster.Keys;
using ActorCluster.Workflows;
using Google.Protobuf;
using static ActorCluster.Access.NamedPermissions;
using static ActorCluster.Client.Wire.Commits.CommitRequest;
using static ActorCluster.Http.JsonBodies;
using static ActorCluster.Operations.OperationCost;
using CancelDelayed = ActorCluster.Core.Events.Topics.CancelDelayed;
using JsonSyntax = ActorCluster.Client.Values.JsonSyntax;
using PublishRequest = ActorCluster.Client.Wire.Topics.PublishRequest;

namespace ActorCluster.Commits;

/// <summary>All that a node knows of the parts of a commit, whether a request, a handler or a workflow sends it.</summary>
internal static class CommitParts
{
    /// <summary>In the order of applying. An ended delivery is reported first, then a repeat. A saga hears its commit's events.</summary>
    public static readonly CommitPart[] All =
    [
        new CommitPart<KeyCondition, RequireKeys>(ConditionsFieldNumber, Tally.Conditions)
        {
            Read = Parsing(KeyCondition.Parser, condition => new RequireKeys([CompareOf(condition)])),
            Check = Check,
            Permission = (caller, condition) => Require(caller, KeyAccess.Read, KeyPermissions.KeysOf(condition.Key)),
            Cost = _ => StoresNothing,
            Audit = null,
        },
        new CommitPart<HeldEvent, Operation>(AcknowledgeFieldNumber, Tally.None)
        {
            Read = Parsing(HeldEvent.Parser, held =>
                new RequireDelivery(held.Topic, held.Group, held.Member, held.Generation, held.Offset, held.Delivery)),
            Check = held =>
            {
                NotEmpty(held.Topic, "topic");
                NotEmpty(held.Group, "group");
                NotEmpty(held.Member, "member");
                Within(held.Delivery, "delivery", 1, int.MaxValue);
            },
            Permission = (caller, held) => CheckGroupAsync(caller, held.Topic, held.Group),
            Cost = _ => FreesSpace,
            Audit = null,
            IsOpenToSteps = false,
        },
        new CommitPart<string, RememberRequest>(RequestIdFieldNumber, Tally.None)
        {
            Read = hash => new(hash),
            Check = id => NotEmpty(id, "requestId"),
            Permission = (caller, _) =>
            {
                caller.RequireNoStranger();
                return default;
            },
            Cost = _ => Data,
            Audit = null,
            IsOpenToSteps = false,
        },
        new CommitPart<KeyPut, KvOperation>(PutFieldNumber, Tally.Writes)
        {
            Read = Parsing(KeyPut.Parser, put => new Put(put.Key.Memory, put.Value.Memory, put.Lease)),
            Check = put => CheckKey(put.Key),
            Permission = (caller, put) => KeyPermissions.CheckPutAsync(caller, new() { Key = put.Key, Lease = put.Lease }),
            Cost = _ => KeyData,
            Audit = null,
        },
        new CommitPart<ByteString, KvOperation>(DeleteFieldNumber, Tally.Writes)
        {
            Read = key => new DeleteRange(KeyRange.Single(key)),
            Check = CheckKey,
            Permission = (caller, key) => Require(caller, KeyAccess.Write, KeyPermissions.KeysOf(key)),
            Cost = _ => FreesSpace,
            Audit = null,
        },
        new CommitPart<StreamCondition, RequireStreamVersion>(StreamConditionsFieldNumber, Tally.Streams)
        {
            Read = Parsing(StreamCondition.Parser, stream => new RequireStreamVersion(stream.Topic, stream.Key, stream.Version)
            {
                LastOffset = stream.LogId == 0 ? null : stream.LastOffset,
            }),
            Check = stream =>
            {
                CheckStream(stream.Topic, stream.Key);
                Within(stream.Version, "version");
                Within(stream.LastOffset, "lastOffset");
            },
            Permission = (caller, stream) => Require(caller, KeyAccess.Read, Named($"+topics/{stream.Topic}")),
            Cost = _ => StoresNothing,
            Audit = null,

            // A client adds the condition of a cached state beside its append.
            Weight = stream => stream.LogId == 0 ? 1 : 0,
        },
        new CommitPart<StreamToForget, ForgetStream>(ForgetFieldNumber, Tally.Forgotten)
        {
            Read = Parsing(StreamToForget.Parser, ForgetOf),
            Check = stream =>
            {
                CheckStream(stream.Topic, stream.Key);
                if (stream.WorkflowIds.Select(WorkflowNames.CheckId).FirstOrDefault(each => each is not null) is { } invalid)
                {
                    throw new BadRequestException(invalid.Message);
                }
            },
            Permission = AuthorizeAsync,
            Cost = _ => FreesSpace,

            // The key often names a person, and must go with the stream.
            Audit = forget => new("stream.forget", forget.Topic) { HidesValue = true },
            Weight = stream => 1 + stream.WorkflowIds.Count,
            IsOpenToSteps = false,
        },
        new CommitPart<SagaStart, Operation>(StartFieldNumber, Tally.Starts)
        {
            Read = _ => throw new FormatException("a saga's start enters the log beside its commit, with its definition"),
            Check = start =>
            {
                NotEmpty(start.Definition, "definition");
                NotEmpty(start.Id, "id");
                CheckJson(Given(start.Input), "input");
            },
            Permission = (caller, start) => Require(caller, KeyAccess.Write, SagasOf(start.Definition)),
            Cost = _ => Data,
            Audit = null,
            IsOpenToSteps = false,
        },
        new CommitPart<WorkflowStart, WorkflowOperation>(StartWorkflowsFieldNumber, Tally.Starts)
        {
            Read = Parsing(WorkflowStart.Parser, StartOf),
            Check = start =>
            {
                NotEmpty(start.Name, "name");
                CheckJson(Given(start.Input), "input");
            },
            Permission = (caller, start) => Require(caller, KeyAccess.Write, WorkflowPermissions.Of(start.Name)),
            Cost = WorkflowKinds.CostOf,
            Audit = null,
            Payload = start => ("input", start.Input.Length),
        },
        new CommitPart<RaisedEvent, RaiseWorkflowEvent>(RaiseEventsFieldNumber, Tally.Starts)
        {
            Read = Parsing(RaisedEvent.Parser, raise =>
                new RaiseWorkflowEvent(raise.Id, raise.Name, Given(raise.Data)?.ToStringUtf8()) { IsOptional = raise.IfRunning }),
            Check = raise =>
            {
                NotEmpty(raise.Id, "id");
                NotEmpty(raise.Name, "name");
                CheckJson(Given(raise.Data), "data");
            },
            Permission = (caller, raise) => WorkflowPermissions.RequireInstanceAsync(caller, KeyAccess.Write, raise.Id),
            Cost = WorkflowKinds.CostOf,
            Audit = null,
            Payload = raise => ("event", raise.Data.Length),
        },
        new CommitPart<WorkflowCancel, CancelWorkflow>(CancelWorkflowsFieldNumber, Tally.Starts)
        {
            Read = Parsing(WorkflowCancel.Parser, cancel =>
                new CancelWorkflow(cancel.Id, cancel.Reason == "" ? null : cancel.Reason) { IsInCommit = true }),
            Check = cancel => NotEmpty(cancel.Id, "id"),
            Permission = (caller, cancel) => WorkflowPermissions.RequireInstanceAsync(caller, KeyAccess.Write, cancel.Id),
            Cost = WorkflowKinds.CostOf,
            Audit = new WorkflowKinds().Describe,
            Payload = cancel => ("reason", System.Text.Encoding.UTF8.GetByteCount(cancel.Reason)),
        },
        new CommitPart<DelayedEvents, CancelDelayed>(CancelDelayedFieldNumber, Tally.Writes)
        {
            Read = Parsing(DelayedEvents.Parser, delayed => new CancelDelayed(delayed.Topic, delayed.Key, delayed.Type)),
            Check = delayed => CheckStream(delayed.Topic, delayed.Key),
            Permission = (caller, delayed) => Require(caller, KeyAccess.Write, Named($"+topics/{delayed.Topic}")),
            Cost = _ => FreesSpace,
            Audit = null,
        },
        new CommitPart<PublishRequest, Publish>(PublishFieldNumber, Tally.None)
        {
            Read = block => PublishCoding.Decode(block),
            Check = Check,
            Permission = (caller, batch) => Require(caller, KeyAccess.Write, Named($"+topics/{batch.Topic}")),
            Cost = TopicKinds.CostOf,
            Audit = null,
        },
    ];

    /// <summary>As in a JSON body, <c>null</c> stands for no value.</summary>
    public static ByteString? Given(ByteString json) => json.IsEmpty || json.Span.SequenceEqual("null"u8) ? null : json;

    private static Func<ReadOnlyMemory<byte>, TOperation> Parsing<TItem, TOperation>(
        MessageParser<TItem> parser, Func<TItem, TOperation> toCore)
        where TItem : IMessage<TItem> => bytes => toCore(parser.ParseFrom(bytes.Span));

    private static KeyCompare CompareOf(KeyCondition condition)
    {
        var key = KeyRange.Single(condition.Key.Memory);
        return condition switch
        {
            { Exists: true } => new(key, CompareTarget.Version, CompareResult.Greater),
            { HasModRevision: true } => new(key, CompareTarget.ModRevision, CompareResult.Equal, condition.ModRevision),
            { HasCreateRevision: true } => new(key, CompareTarget.CreateRevision, CompareResult.Equal, condition.CreateRevision),
            { HasValue: true } => new(key, CompareTarget.Value, CompareResult.Equal, 0, condition.Value.Memory),
            _ => new(key, CompareTarget.Version, CompareResult.Equal, condition.Version),
        };
    }

    private static ForgetStream ForgetOf(StreamToForget stream) => new(stream.Topic, stream.Key, [.. stream.WorkflowIds]);

    private static WorkflowOperation StartOf(WorkflowStart wire)
    {
        var start = new StartWorkflow(wire.Id, wire.Name, Given(wire.Input)?.ToStringUtf8())
        {
            Version = wire.HasVersion ? wire.Version : null,
            Tags = wire.Tags.Count == 0 ? null : wire.Tags,
            Trace = TraceContext.Parse(wire.Traceparent, wire.Tracestate) is { } trace ? new(trace.Parent, trace.State) : null,
            Replaces = wire.Anew ? WorkflowStatuses.Ended : WorkflowStatuses.None,
        };
        return wire.Anew ? new StartAnew(start) : start;
    }

    private static void Check(KeyCondition condition)
    {
        if (condition.ExpectedCase == KeyCondition.ExpectedOneofCase.None)
        {
            throw new BadRequestException("give exactly one of exists, version, modRevision, createRevision, value");
        }

        Within(condition.Version, "version");
        Within(condition.ModRevision, "modRevision");
        Within(condition.CreateRevision, "createRevision");
        CheckKey(condition.Key);
    }

    private static void Check(PublishRequest batch)
    {
        EventRequests.Addressable(NotEmpty(batch.Topic, "topic"));
        if (batch.Events.Count == 0)
        {
            throw new BadRequestException(EventBodies.NoEvents);
        }

        foreach (var each in batch.Events.Where(each => !each.IsBinary))
        {
            CheckJson(each.Data, "data");
        }
    }

    private static void CheckKey(ByteString key)
    {
        if (key.IsEmpty)
        {
            throw new BadRequestException("the key is empty");
        }
    }

    private static void CheckStream(string topic, string key)
    {
        NotEmpty(topic, "topic");
        NotEmpty(key, "key");
    }

    private static void CheckJson(ByteString? json, string name)
    {
        if (json is not null && (Utf8.IsValid(json.Span) ? JsonSyntax.ProblemOf(json.Span) : "It is not UTF-8.") is { } problem)
        {
            throw new BadRequestException($"the {name} is not JSON: {problem}");
        }
    }

    private static ValueTask Require(Caller caller, KeyAccess access, KeyRange keys)
    {
        caller.Require(access, keys);
        return default;
    }

    private static async ValueTask AuthorizeAsync(Caller caller, StreamToForget stream)
    {
        caller.Require(KeyAccess.Write, Named($"+erasures/{stream.Topic}"));
        foreach (var name in ((ForgottenWorkflows)(await caller.AskAsync(new ForgottenWorkflowsQuery(ForgetOf(stream))))!).Names)
        {
            caller.Require(KeyAccess.Write, WorkflowPermissions.Of(name));
        }
    }
}
