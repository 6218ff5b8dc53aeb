using System.Diagnostics;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Commits.Stores;
using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Client.Wire;
using Google.Protobuf;
using static ActorCluster.Client.Topics.EventWire;
using P = ActorCluster.Client.Wire.Commits;

namespace ActorCluster.Client;

/// <summary>
/// Conditions, key writes, events and starts that <c>IActorCluster.CommitAsync</c> applies together or not at all. Each method
/// adds to this object and returns it. Objects are stored as they are when they are added. Not thread-safe.
/// </summary>
/// <example>
/// <code>
/// await cluster.CommitAsync(new AtomicCommit()
///     .IfMissing("orders/17")
///     .PutValue("orders/17", order)
///     .Publish("orders", NewEvent.Of("placed", "17", order))
///     .StartSaga("order", order, id: "order-17"));
/// </code>
/// </example>
public sealed partial class AtomicCommit
{
    /// <summary>How many conditions, loads, key writes, publishes and starts were added.</summary>
    public int Count => Draft.Count;

    /// <summary>The commit of an event that no handler has received. Nothing would send it, so it takes nothing.</summary>
    internal static AtomicCommit None { get; } =
        new() { Draft = new CommitDraft().Close("only the event of an ITopicHandler<T> has a commit") };

    /// <summary>The message.</summary>
    internal CommitDraft Draft { get => field ??= new(); init; }

    /// <summary>Null unless the commit belongs to a handler, or to a function that runs again after a conflict.</summary>
    internal Transaction? Transaction { get; init; }

    /// <summary>The space of the event that a handler's commit acknowledges; null for any other commit.</summary>
    internal string? HandlerSpace { get; init; }

    private string Owner => HandlerSpace is null ? "function" : "handler";

    /// <summary>Requires that a key does not exist.</summary>
    public AtomicCommit IfMissing(Bytes key) => If(key, new() { Exists = false });

    /// <summary>Requires that a key exists.</summary>
    public AtomicCommit IfExists(Bytes key) => If(key, new() { Exists = true });

    /// <summary>Requires that a key has this <see cref="KeyValue.Version"/>; 0: that it does not exist.</summary>
    public AtomicCommit IfVersion(Bytes key, long version) => If(key, new() { Version = version });

    /// <summary>Requires that a key has exactly these bytes as its value.</summary>
    public AtomicCommit IfValue(Bytes key, Bytes value) => If(key, new() { Value = CopyOf(value) });

    /// <summary>Requires that a key was not written since it was read. Unlike a version, this notices a key that was recreated.</summary>
    public AtomicCommit IfUnchanged(KeyValue read) => Add(draft =>
    {
        ArgumentNullException.ThrowIfNull(read);
        If(read.Key, new() { ModRevision = read.ModRevision });
        draft.Origins.Add(read.Origin, "key", read.Key);
    });

    /// <summary>Requires that a lock is still held.</summary>
    public AtomicCommit IfHeld(IHeldLock held) => Add(draft =>
    {
        ArgumentNullException.ThrowIfNull(held);
        If(held.Key, new() { CreateRevision = held.Token });
        draft.Origins.Add((held as HeldLock)?.Origin, "lock", held.Key);
    });

    /// <summary>Writes a string or bytes to a key. With a lease, the key is deleted when the lease ends.</summary>
    public AtomicCommit Put(Bytes key, Bytes value, IKeyLease? lease = null) => AddPut(key, _ => value, lease);

    /// <summary>Writes an object to a key, as <see cref="IKeysClient.PutValueAsync"/> does.</summary>
    public AtomicCommit PutValue(Bytes key, object value, IKeyLease? lease = null) =>
        AddPut(key, value is string ? values => values.WriteKeyValue(value) : new CapturedValue(value).WriteWith, lease);

    /// <summary>Deletes a key if it exists.</summary>
    public AtomicCommit Delete(Bytes key) => Add(draft => draft.Add((request, _) => request.Delete.Add(CopyOf(key))));

    /// <summary>Appends a declared event to its topic.</summary>
    /// <exception cref="InvalidOperationException">No <see cref="TopicAttribute"/> declares the class.</exception>
    public AtomicCommit Publish(string key, object data) => Add(_ => Publish(DeclaredTopic.NameFor(data), key, data));

    /// <summary>Stores a declared event with the commit, and appends it to its topic after a delay.</summary>
    /// <exception cref="InvalidOperationException">No <see cref="TopicAttribute"/> declares the class.</exception>
    public AtomicCommit PublishLater(string key, object data, TimeSpan delay) =>
        Add(_ => PublishLater(DeclaredTopic.NameFor(data), key, data, delay));

    /// <summary>Stores a declared event with the commit, and appends it to its topic at a time.</summary>
    /// <exception cref="InvalidOperationException">No <see cref="TopicAttribute"/> declares the class.</exception>
    public AtomicCommit PublishLater(string key, object data, DateTimeOffset at) =>
        Add(_ => PublishLater(DeclaredTopic.NameFor(data), key, data, at));

    /// <summary>Appends one or more events to a topic.</summary>
    /// <exception cref="ArgumentException">A declared event's key was passed in place of the topic.</exception>
    public AtomicCommit Publish(string topic, params NewEvent[] events) => Add(_ =>
    {
        ArgumentNullException.ThrowIfNull(events);
        foreach (var each in events)
        {
            each.RefuseKeyAsTopic(topic);
        }

        Publish(new EventBatch(topic, events));
    });

    /// <summary>Appends an object to a topic, as an event whose type is the name of its class.</summary>
    /// <inheritdoc cref="NewEvent.For" path="/exception"/>
    public AtomicCommit Publish(string topic, string key, object data) => Add(_ => Publish(topic, NewEvent.For(key, data)));

    /// <summary>Stores an object with the commit, and appends it to a topic after a delay.</summary>
    /// <inheritdoc cref="NewEvent.For" path="/exception"/>
    public AtomicCommit PublishLater(string topic, string key, object data, TimeSpan delay) =>
        Add(_ => Publish(new EventBatch(topic, [NewEvent.For(key, data)]) { Delay = delay }));

    /// <summary>Stores an object with the commit, and appends it to a topic at a time; at once if that has passed.</summary>
    /// <inheritdoc cref="NewEvent.For" path="/exception"/>
    public AtomicCommit PublishLater(string topic, string key, object data, DateTimeOffset at) =>
        Add(_ => Publish(new EventBatch(topic, [NewEvent.For(key, data)]) { DeliverAt = at }));

    /// <summary>Appends events to a topic. An expected offset is a condition of the whole commit.</summary>
    public AtomicCommit Publish(EventBatch batch) => Add(draft =>
    {
        ArgumentNullException.ThrowIfNull(batch);
        NewEvent[] events = draft.HeadersOfParts?.Invoke() is { } headers ? [.. batch.Events.Select(headers.AddTo)] : [.. batch.Events];
        draft.Add(batch with { Events = events, ExpectedVersions = batch.ExpectedVersions?.ToDictionary() });
    });

    /// <summary>Starts a saga. One that exists with the same definition and input is left alone; any other is a conflict.</summary>
    /// <param name="definition">The name of a definition that the nodes know.</param>
    /// <param name="input">The saga's input; null: an empty object.</param>
    /// <param name="id">
    /// The saga's ID. Null: one that is derived from a handler's event, or else a random one that stays if this object is committed again.
    /// </param>
    public AtomicCommit StartSaga(string definition, object? input = null, string? id = null) => StartSaga(definition, input, id, default);

    /// <summary>Starts a saga in a trace other than the commit's, as an outbox does.</summary>
    /// <inheritdoc cref="StartSaga(string, object?, string?)" path="/param"/>
    public AtomicCommit StartSaga(string definition, object? input, string? id, ActivityContext trace) => Add(draft =>
    {
        ArgumentNullException.ThrowIfNull(definition);
        id ??= draft.NewRandomId();
        var captured = input is null or string ? null : new CapturedValue(input);
        draft.Add((request, values) => request.Start.Add(new P.SagaStart
        {
            Definition = Checked(definition),
            Id = Checked(id),
            Input = input is null ? ByteString.Empty : JsonOf("input", captured?.WriteWith(values) ?? values.WriteInput(input)),
            Traceparent = ParentOf(trace),
            Tracestate = Checked(trace.TraceState),
        }));
    });

    /// <summary>Starts an instance of a workflow. An ID that is taken is a conflict, unless the whole commit is a repeat.</summary>
    /// <param name="name">The workflow's name.</param>
    /// <param name="input">The input; null for none. A string becomes a JSON string.</param>
    /// <param name="id">
    /// The instance's ID. Null: one that is derived from a handler's event, or else a random one that stays if this object is committed
    /// again.
    /// </param>
    /// <param name="version">The workflow's version; null for none.</param>
    public AtomicCommit StartWorkflow(string name, object? input = null, string? id = null, string? version = null) =>
        StartWorkflow(name, input, id, version, default);

    /// <summary>Starts a workflow in a trace other than the commit's, as an outbox does.</summary>
    /// <inheritdoc cref="StartWorkflow(string, object?, string?, string?)" path="/param"/>
    public AtomicCommit StartWorkflow(string name, object? input, string? id, string? version, ActivityContext trace) =>
        StartWorkflow(name, input, id, version, trace, Draft.HeadersOfParts?.Invoke()?.PassedOn);

    /// <summary>
    /// Starts a workflow under an ID that may have served before. An instance of the same workflow that has ended without a problem is
    /// replaced, with its history. Any other is a conflict, unless the whole commit is a repeat.
    /// </summary>
    /// <param name="name">The workflow's name.</param>
    /// <param name="input">The input; null for none. A string becomes a JSON string.</param>
    /// <param name="id">The instance's ID.</param>
    /// <param name="version">The workflow's version; null for none.</param>
    public AtomicCommit StartWorkflowAnew(string name, object? input, string id, string? version = null) => Add(draft =>
    {
        ArgumentException.ThrowIfNullOrEmpty(id);
        StartWorkflow(name, input, id, version, default, draft.HeadersOfParts?.Invoke()?.PassedOn, isAnew: true);
    });

    /// <summary>Raises an external event in a workflow instance. The commit fails unless the instance was running before it.</summary>
    /// <param name="instanceId">The instance's ID.</param>
    /// <param name="name">The name that the workflow waits for.</param>
    /// <param name="data">The event's data; null for none.</param>
    public AtomicCommit RaiseEvent(string instanceId, string name, object? data = null) =>
        AddRaise(instanceId, name, data, ifRunning: false);

    /// <summary>
    /// Raises an external event in a workflow instance. If that is missing or has ended, the event is dropped, and the rest of the commit
    /// is applied.
    /// </summary>
    /// <inheritdoc cref="RaiseEvent" path="/param"/>
    public AtomicCommit RaiseEventIfRunning(string instanceId, string name, object? data = null) =>
        AddRaise(instanceId, name, data, ifRunning: true);

    /// <summary>
    /// Cancels a workflow instance and its children, as an operator does: their compensations run. An instance that does not exist or has
    /// ended is passed over.
    /// </summary>
    /// <param name="instanceId">The instance's ID.</param>
    /// <param name="reason">Appears in the instance's status; null for none.</param>
    public AtomicCommit CancelWorkflow(string instanceId, string? reason = null) => Add(draft =>
    {
        ArgumentException.ThrowIfNullOrEmpty(instanceId);
        draft.Add((request, _) => request.CancelWorkflows.Add(new P.WorkflowCancel { Id = Checked(instanceId), Reason = Checked(reason) }));
    });

    /// <summary>
    /// Cancels a key's delayed events of a declared class, if they still wait. Events that this commit delays are not affected.
    /// </summary>
    /// <typeparam name="TEvent">The class, or a base type of several. The types that it upcasts count too.</typeparam>
    /// <exception cref="InvalidOperationException">No <see cref="TopicAttribute"/> declares the class.</exception>
    public AtomicCommit CancelDelayed<TEvent>(string key) => Add(_ =>
    {
        var topic = DeclaredTopic.NameOf(typeof(TEvent));
        var reader = EventReaders<TEvent>.Strict!;
        reader.Mistakes.ThrowIfAny();
        foreach (var type in reader.Classes.SelectMany(each => each.StoredTypes).Order(StringComparer.Ordinal))
        {
            CancelDelayed(topic, key, type);
        }
    });

    /// <summary>Cancels a key's delayed events, if they still wait. Events that this commit delays are not affected.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="key">The key.</param>
    /// <param name="type">Only events of this type; null or empty: all.</param>
    public AtomicCommit CancelDelayed(string topic, string key, string? type = null) => Add(draft =>
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        draft.Add((request, _) =>
            request.CancelDelayed.Add(new P.DelayedEvents { Topic = Checked(topic), Key = Checked(key), Type = Checked(type) }));
    });

    /// <summary>
    /// Forgets a stream, as <see cref="IStreamsClient.ForgetAsync"/> does. In a handler, that can be the stream of its own event. The
    /// commit cannot also append to the stream. A workflow's commit cannot forget: call <c>ForgetAsync</c> in an activity.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="key">The key.</param>
    /// <param name="workflowIds">Further instances to purge; null for none.</param>
    public AtomicCommit Forget(string topic, string key, IEnumerable<string>? workflowIds = null) => Add(draft =>
    {
        var stream = StreamsClient.ToForget(topic, key, workflowIds);
        draft.Add((request, _) => request.Forget.Add(stream));
    });

    /// <summary>Forgets the stream of an aggregate.</summary>
    /// <typeparam name="T">An aggregate with declared events.</typeparam>
    /// <param name="id">The stream's key, or an ID that <see cref="StreamKey.Of"/> takes.</param>
    /// <param name="workflowIds">Further instances to purge; null for none.</param>
    /// <exception cref="InvalidOperationException">The class has no declared events.</exception>
    public AtomicCommit Forget<T>(object id, IEnumerable<string>? workflowIds = null)
        where T : class => Add(_ => Forget(TopicOf<T>(), KeyOf<T>(id), workflowIds));

    /// <summary>Starts a workflow that passes these headers on.</summary>
    internal AtomicCommit StartWorkflow(
        string name, object? input, string? id, string? version, ActivityContext trace, Dictionary<string, string>? headers,
        bool isAnew = false) => Add(draft =>
    {
        ArgumentNullException.ThrowIfNull(name);
        id ??= draft.NewRandomId();
        draft.StartsWorkflows = true;
        draft.HasEmptyWorkflowId |= id == "";
        var captured = input is null ? null : new CapturedValue(input);
        draft.Add((request, values) =>
        {
            var start = new P.WorkflowStart
            {
                Name = Checked(name),
                Id = Checked(id),
                Input = captured is null ? ByteString.Empty : JsonOf("input", captured.WriteWith(values.ForWorkflows)),
                Traceparent = ParentOf(trace),
                Tracestate = Checked(trace.TraceState),
                Anew = isAnew,
            };
            if (version is not null)
            {
                start.Version = Checked(version);
            }

            HeaderTags.Add(start.Tags, headers);
            request.StartWorkflows.Add(start);
        });
    });

    /// <exception cref="InvalidOperationException">The client sends this commit by itself, so it would be applied twice.</exception>
    internal void RequireOwnedByCaller()
    {
        if (HandlerSpace is not null || Transaction is not null)
        {
            throw ExceptionOrigins.OfClient(
                new InvalidOperationException($"a {Owner}'s commit is applied when the {Owner} returns: do not commit it yourself"));
        }
    }

    private static ByteString CopyOf(Bytes bytes) => ByteString.CopyFrom(bytes.Span);

    private static ByteString JsonOf(string name, Bytes json) => UnsafeByteOperations.UnsafeWrap(Json.Raw(Json.Parse(name, json)).Memory);

    private static string ParentOf(ActivityContext trace) =>
        trace == default ? "" : $"00-{trace.TraceId}-{trace.SpanId}-{(byte)trace.TraceFlags:x2}";

    private AtomicCommit AddRaise(string instanceId, string name, object? data, bool ifRunning) => Add(draft =>
    {
        ArgumentException.ThrowIfNullOrEmpty(instanceId);
        ArgumentException.ThrowIfNullOrEmpty(name);
        var captured = data is null ? null : new CapturedValue(data);
        draft.Add((request, values) => request.RaiseEvents.Add(new P.RaisedEvent
        {
            Id = Checked(instanceId),
            Name = Checked(name),
            Data = captured is null ? ByteString.Empty : JsonOf("data", captured.WriteWith(values.ForWorkflows)),
            IfRunning = ifRunning,
        }));
    });

    private AtomicCommit If(Bytes key, P.KeyCondition condition) =>
        Add(draft => draft.Add((request, _) => request.Conditions.Add(new P.KeyCondition(condition) { Key = CopyOf(key) })));

    private AtomicCommit AddPut(Bytes key, Func<ValueSerializer, Bytes> valueOf, IKeyLease? lease) => Add(draft =>
    {
        draft.Add((request, values) =>
            request.Put.Add(new P.KeyPut { Key = CopyOf(key), Value = CopyOf(valueOf(values)), Lease = lease?.Id ?? 0 }));
        draft.Origins.Add((lease as KeyLease)?.Origin, "the lease for key", key);
    });

    /// <summary>Adds a part. If its arguments are wrong, that is a bug of the caller, and never its refusal.</summary>
    private AtomicCommit Add(Action<CommitDraft> add)
    {
        try
        {
            RequireOwnScope();
            add(Draft);
            return this;
        }
        catch (Exception thrown) when (ExceptionOrigins.Note(thrown, ExceptionOrigin.Client))
        {
            throw;
        }
    }

    private void RequireOwnScope()
    {
        if (HandlerSpace is null)
        {
            Transaction?.RequireOwnScope();
        }
        else if (SpaceScope.Current is { } space && space != HandlerSpace)
        {
            throw new InvalidOperationException(
                $"the handler's commit belongs to space '{HandlerSpace}', and takes nothing in the scope of '{space}'. "
                + "No commit spans two spaces: write there with an idempotent call, or add to the commit outside that scope");
        }
    }
}
