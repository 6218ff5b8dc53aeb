using ActorCluster.Client.Topics;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Commits;
using Google.Protobuf;

namespace ActorCluster.Client.Commits;

/// <summary>
/// The message of a commit while it is written. The parts become a <see cref="CommitRequest"/> only when the commit is sent, because only
/// the sending client knows the application's JSON options. Not thread-safe.
/// </summary>
internal sealed class CommitDraft
{
    /// <summary>How many streams one commit can load or decide on, whether it changes them or not.</summary>
    public const int MaxStreams = 1000;

    private readonly List<Action<CommitRequest, ValueSerializer>> _parts = [];
    private readonly List<EventBatch> _batches = [];
    private Dictionary<(string Topic, string Key), List<NewEvent>>? _eventsByStream;
    private HashSet<string>? _randomIds;
    private List<DeclaredValue>? _declared;
    private int _indexedBatches;
    private volatile string? _whyClosed;

    /// <summary>
    /// Gives the headers for a part when it is added, if the commit is sent from another flow than the application's. Null: the whole
    /// commit gets them when it is sent.
    /// </summary>
    public Func<AddedHeaders?>? HeadersOfParts { get; init; }

    public CommitOrigins Origins => field ??= new();

    public IReadOnlyList<EventBatch> Batches => _batches;

    public int Count => _parts.Count;

    /// <summary>How many of the parts are the conditions of loaded streams.</summary>
    public int StreamCount { get; private set; }

    public bool StartsWorkflows { get; set; }

    /// <summary>Whether the application has given a start the empty ID. In a step's message, that would ask for a derived one.</summary>
    public bool HasEmptyWorkflowId { get; set; }

    /// <summary>Whether its updates' request IDs show that it was applied before. It then keeps only its streams' conditions.</summary>
    public bool IsRepeat { get; set; }

    /// <summary>Whether that holds only for some of its request IDs, so that neither applying nor skipping it is right.</summary>
    public bool IsPartialRepeat { get; set; }

    public bool IsClosed => _whyClosed is not null;

    /// <summary>The cluster compares such a commit with earlier ones by its message IDs, so none of them may be derived.</summary>
    public bool HasOwnMessageIds => _batches.Exists(HasOwnIds);

    /// <summary>The cluster recognizes a repeated commit by its events' message IDs.</summary>
    public Repetition Repetition => _batches.Count == 0 ? Repetition.OnlyIfNotDone : PublishBodies.RepetitionOf(_batches);

    public static bool HasOwnIds(EventBatch batch) => !batch.HasRandomIds && batch.Events.Any(each => each.MessageId is { Length: > 0 });

    /// <summary>A later addition would be lost, so it throws with this message.</summary>
    public CommitDraft Close(string reason)
    {
        _whyClosed = reason;
        return this;
    }

    /// <exception cref="InvalidOperationException">The draft is closed.</exception>
    public void Add(Action<CommitRequest, ValueSerializer> part) =>
        _parts.Add(_whyClosed is { } reason ? throw new InvalidOperationException(reason) : part);

    public void Add(EventBatch batch)
    {
        var index = _batches.Count;
        Add((request, values) => request.Publish.Add(
            EventWire.RequestOf(_batches[index] with { Events = [.. batch.Events.Select(each => each.With(values))] })));
        _batches.Add(batch);
    }

    /// <param name="conditionOf">Is called when the commit is sent. It returns null if an append has the same condition.</param>
    public void AddStream(Func<StreamCondition?> conditionOf)
    {
        Add((request, _) => request.StreamConditions.Add(conditionOf() is { } condition ? [condition] : []));
        StreamCount++;
    }

    /// <summary>Notes the value of a typed start or signal, for <see cref="RequireChecked"/>.</summary>
    public void Declare(DeclaredValue value) => (_declared ??= []).Add(value);

    public string NewRandomId()
    {
        var id = $"{Guid.NewGuid():N}";
        (_randomIds ??= []).Add(id);
        return id;
    }

    /// <summary>Whether the application has left out the ID of this saga or workflow.</summary>
    public bool IsRandomId(string id) => _randomIds?.Contains(id) == true;

    /// <summary>The events that the commit appends to a stream so far.</summary>
    public IReadOnlyList<NewEvent> EventsOf(string topic, string key)
    {
        for (; _indexedBatches < _batches.Count; _indexedBatches++)
        {
            var batch = _batches[_indexedBatches];
            foreach (var each in batch.Events.Where(_ => AppendsTo(batch, batch.Topic)))
            {
                _eventsByStream ??= [];
                _eventsByStream.TryAdd((batch.Topic, each.Key), []);
                _eventsByStream[(batch.Topic, each.Key)].Add(each);
            }
        }

        return _eventsByStream?.GetValueOrDefault((topic, key))?.ToArray() ?? [];
    }

    /// <summary>Makes the commit's append to a stream expect a version.</summary>
    public void Expect(string topic, string key, long version)
    {
        var index = _batches.FindIndex(batch => AppendsTo(batch, topic) && batch.Events.Any(each => each.Key == key));
        var versions = _batches[index].ExpectedVersions?.ToDictionary() ?? [];
        versions[key] = version;
        _batches[index] = _batches[index] with { ExpectedVersions = versions };
    }

    /// <exception cref="InvalidOperationException">The commit has an unchecked append.</exception>
    /// <exception cref="ActorClusterException">It has too many streams, or is a partial repeat.</exception>
    public void RequireChecked(ClusterCalls calls)
    {
        if (StreamCount > MaxStreams)
        {
            throw new ActorClusterException(
                ErrorCodes.Invalid, $"the commit has {StreamCount} streams, and at most {MaxStreams} fit: split the work");
        }

        if (IsPartialRepeat)
        {
            throw new ActorClusterException(
                ErrorCodes.Invalid,
                "only some of the commit's request IDs are repeats, so nothing was changed: give each request its own ID and commit");
        }

        _declared?.ForEach(value => DeclaredTypes.Check(value, calls.Values));
        AppendGuard.Check(calls, _batches);
    }

    /// <summary>The headers that the commit gets when it is sent; null for none.</summary>
    /// <param name="calls">The client that sends it.</param>
    /// <param name="cause">The headers of the event that it acknowledges; null for none.</param>
    public AddedHeaders? CollectHeaders(ClusterCalls calls, IReadOnlyDictionary<string, string>? cause = null) =>
        HeadersOfParts is null && (_batches.Count > 0 || StartsWorkflows) ? EventHeaders.Of(calls).Collect(cause) : null;

    public CommitRequest ToRequest(ValueSerializer values, AddedHeaders? headers = null)
    {
        var request = new CommitRequest();
        _parts.ForEach(add => add(request, values));
        headers?.AddTo(request);
        return IsRepeat ? new() { StreamConditions = { request.StreamConditions } } : request;
    }

    /// <summary>A conflict that names no condition, such as a workflow's taken ID, can hide a lost race.</summary>
    /// <returns>Null if the commit expects nothing of keys, streams and topics.</returns>
    public FailedCondition? AllConditions(ValueSerializer values)
    {
        var whole = ToRequest(values);
        var conditions = new CommitRequest { Conditions = { whole.Conditions }, StreamConditions = { whole.StreamConditions } };
        foreach (var batch in whole.Publish.Where(batch => batch.HasExpectedLastOffset || batch.ExpectedVersions.Any(Expects)))
        {
            batch.Events.Clear();
            batch.Traceparent = batch.Tracestate = "";
            conditions.Publish.Add(batch);
        }

        return conditions.CalculateSize() == 0 ? null : FailedCondition.Unnamed(conditions.ToByteString().ToBase64());

        static bool Expects(Wire.Topics.ExpectedVersion stream) => stream.Version >= 0;
    }

    private static bool AppendsTo(EventBatch batch, string topic) => batch.Topic == topic && batch is { Delay: null, DeliverAt: null };
}
