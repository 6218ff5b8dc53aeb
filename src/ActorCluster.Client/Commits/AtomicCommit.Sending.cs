using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Client.Topics.Publishing;
using ActorCluster.Client.Values;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.Client.Wire;
using Google.Protobuf;
using P = ActorCluster.Client.Wire.Commits;

namespace ActorCluster.Client;

/// <content>What a client, a consumer or a worker does with a commit when it sends it.</content>
public sealed partial class AtomicCommit
{
    private List<DeclaredValue>? _declared;

    /// <summary>Notes the value of a typed start or signal, for <see cref="RequireChecked"/>.</summary>
    internal void Declare(DeclaredValue value) => (_declared ??= []).Add(value);

    /// <summary>The headers that the commit gets when it is sent; null for none.</summary>
    /// <param name="calls">The client that sends it.</param>
    /// <param name="cause">The headers of the event that it acknowledges; null for none.</param>
    internal AddedHeaders? CollectHeaders(ClusterCalls calls, IReadOnlyDictionary<string, string>? cause = null) =>
        HeadersOfParts is null && (_batches.Count > 0 || _startsWorkflows) ? EventHeaders.Of(calls).Collect(cause) : null;

    /// <summary>Throws if the commit relies on another space. Call it before sending.</summary>
    /// <returns>The calls to send it with, which need the incarnation of the space that its values were loaded from.</returns>
    internal Task<ClusterCalls> VerifyAsync(ClusterCalls calls, CancellationToken cancellation) =>
        _origins.VerifyAsync(calls, cancellation);

    /// <summary>Makes the commit's append to a stream expect a version.</summary>
    internal void Expect(string topic, string key, long version)
    {
        var index = _batches.FindIndex(batch => AppendsTo(batch, topic) && batch.Events.Any(each => each.Key == key));
        var versions = _batches[index].ExpectedVersions?.ToDictionary() ?? [];
        versions[key] = version;
        _batches[index] = _batches[index] with { ExpectedVersions = versions };
    }

    /// <summary>Whether the application has left out the ID of this saga or workflow.</summary>
    internal bool IsRandomId(string id) => _randomIds.Contains(id);

    /// <exception cref="InvalidOperationException">The commit has an unchecked append.</exception>
    internal void RequireChecked(ClusterCalls calls)
    {
        _declared?.ForEach(value => DeclaredTypes.Check(value, calls.Values));
        AppendGuard.Check(calls, _batches);
    }

    /// <exception cref="InvalidOperationException">The client sends this commit by itself, so it would be applied twice.</exception>
    internal void RequireOwnedByCaller()
    {
        if (IsOfHandler)
        {
            throw new InvalidOperationException("a handler's commit is applied when the handler returns: do not commit it yourself");
        }

        if (Loads is not null)
        {
            throw new InvalidOperationException("a function's commit is applied when the function returns: do not commit it yourself");
        }
    }

    /// <summary>Waits for the call that sends the commit.</summary>
    internal async Task<DecisionAttempt> OutcomeOfSendingAsync(Task sending, ValueSerializer values)
    {
        try
        {
            await sending.ConfigureAwait(false);
            return DecisionAttempt.Done;
        }
        catch (ActorClusterException failure)
        {
            var isUnnamed = failure is { Code: ErrorCodes.Conflict, Condition: null };
            return DecisionAttempt.Of(failure) with { Condition = isUnnamed ? AllConditions(values) : failure.Condition };
        }
    }

    internal P.CommitRequest ToRequest(ValueSerializer values, AddedHeaders? headers = null)
    {
        var request = new P.CommitRequest();
        _items.ForEach(add => add(request, values));
        headers?.AddTo(request);
        return request;
    }

    /// <summary>A conflict that names no condition, such as a workflow's taken ID, can hide a lost race.</summary>
    /// <returns>Null if the commit expects nothing of keys, streams and topics.</returns>
    private FailedCondition? AllConditions(ValueSerializer values)
    {
        var whole = ToRequest(values);
        var conditions = new P.CommitRequest { Conditions = { whole.Conditions }, StreamConditions = { whole.StreamConditions } };
        foreach (var batch in whole.Publish.Where(batch => batch.HasExpectedLastOffset || batch.ExpectedVersions.Any(Expects)))
        {
            batch.Events.Clear();
            batch.Traceparent = batch.Tracestate = "";
            conditions.Publish.Add(batch);
        }

        return conditions.CalculateSize() == 0 ? null : FailedCondition.Unnamed(conditions.ToByteString().ToBase64());

        static bool Expects(Wire.Topics.ExpectedVersion stream) => stream.Version >= 0;
    }
}
