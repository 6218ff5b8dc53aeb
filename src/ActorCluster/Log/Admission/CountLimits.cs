using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Sagas;
using ActorCluster.Core.Storage;
using ActorCluster.Settings;
using ActorCluster.StateMachine;
using Answer = ActorCluster.Machine.Wire.Answer;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Admission;

/// <summary>
/// Refuses commands that would exceed the maximum number of topics, groups or sagas, or the <see cref="HeapBudget"/>. A node counts its own
/// commands in flight, but not those of other nodes.
/// </summary>
/// <param name="settings">The limits.</param>
/// <param name="view">Provides the current counts and sizes of the state.</param>
/// <param name="read">Reads linearizably. With a null query, the read only brings this node up to date.</param>
/// <param name="execute">Submits a command to the log.</param>
internal sealed class CountLimits(
    NodeSettings settings,
    NodeView view,
    Func<Query?, CancellationToken, Task<ReadAnswer>> read,
    Func<ParsedCommand, CancellationToken, Task<Answer>> execute)
{
    private const int HeapBytesPerSaga = 8 << 10;

    /// <summary>The weight of a topic and a group with the longest names.</summary>
    private const int MaxNamedBytes = 5 << 10;

    private readonly Lock _gate = new();
    private readonly HashSet<Task> _claims = [];
    private Growth _claimed;

    private readonly Limit _topics =
        new("topics", "events.max-topics", settings.Events.MaxTopics, "delete some", counts => counts.Topics);

    private readonly Limit _groups = new(
        "consumer groups", "events.max-groups", settings.Events.MaxGroups, "delete some",
        counts => counts.Groups + counts.KafkaGroups.All.Count);

    private readonly Limit _sagas =
        new("unfinished sagas", "sagas.max-unfinished", settings.Sagas.MaxUnfinished, "let some end", counts => counts.UnfinishedSagas);

    /// <summary>
    /// Why sagas that start themselves several times must stop doing so; null if they may continue. This limit applies early, because
    /// compensating those sagas takes memory too.
    /// </summary>
    public string? SagasProblem => _sagas.Problem(view.Counts, 1)
        ?? (view.Counts?.UnfinishedSagas > HeapLimit.Bytes / HeapBytesPerSaga ? "no room for more sagas in the leader's heap" : null);

    /// <summary>Returns one warning for each limit that is reached.</summary>
    public IEnumerable<string> Warnings() =>
        new[] { _topics, _groups, _sagas }.Select(limit => limit.Problem(view.Counts, 1))
            .Append(settings.Replica is null ? view.HeapBudget.Warning : null).OfType<string>();

    public Task<Answer> ExecuteAsync(ParsedCommand command, CancellationToken cancellation)
    {
        // Skip the checks if all limits are far away. An operation adds at most one topic, group or saga each, and the
        // margin allows one addition for every other command in flight.
        var counts = view.Counts;
        var maxGrowth = (long)command.Operations.Length + settings.Requests.MaxWaiting;
        var isNear = _topics.IsExceeded(counts, maxGrowth) || _groups.IsExceeded(counts, maxGrowth) || _sagas.IsExceeded(counts, maxGrowth);
        var mayFillHeap = !view.HeapBudget.HasRoomFor(HeapKind.Topics, maxGrowth * MaxNamedBytes)
            || Array.Exists(command.Operations, each => each.Cost.Heap is not null);
        return isNear || mayFillHeap
            ? TryExecute(command, GrowthBy(command, SagasOf(command).Count()), cancellation) ?? ConfirmAsync(command, cancellation)
            : execute(command, cancellation);
    }

    /// <inheritdoc cref="NodeCapacity.ProblemOf(ParsedCommand)"/>
    public string? ProblemOf(ParsedCommand command) => Problem(GrowthBy(command, newSagas: 0));

    private static IEnumerable<string> SagasOf(ParsedCommand command) =>
        command.Operations.Select(each => each.Cost.Saga).OfType<string>().Distinct();

    /// <summary>
    /// Submits the command if it fits together with the commands in flight, and reserves its room until it is answered. Returns null if the
    /// command does not fit.
    /// </summary>
    private Task<Answer>? TryExecute(ParsedCommand command, Growth growth, CancellationToken cancellation)
    {
        if (growth == default)
        {
            return execute(command, cancellation);
        }

        var claim = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            if (CountProblem(_claimed + growth) is not null || !view.HeapBudget.TryClaim(growth.Kind, growth.Bytes))
            {
                return null;
            }

            _claimed += growth;
            _claims.Add(claim.Task);
        }

        return ExecuteClaimedAsync();

        async Task<Answer> ExecuteClaimedAsync()
        {
            try
            {
                return await execute(command, cancellation);
            }
            finally
            {
                lock (_gate)
                {
                    _claimed -= growth;
                    _claims.Remove(claim.Task);
                }

                view.HeapBudget.Release(growth.Bytes);
                claim.SetResult();
            }
        }
    }

    /// <summary>
    /// Checks the command against the cluster's current state before refusing it. This node may lag behind a deletion, a saga start may be
    /// a retry, and a command in flight may fail or create the same thing.
    /// </summary>
    private async Task<Answer> ConfirmAsync(ParsedCommand command, CancellationToken cancellation)
    {
        while (true)
        {
            Growth growth;
            try
            {
                await WhenClaimsEnd().WaitAsync(cancellation);
                await read(null, cancellation);
                var sagas = await Task.WhenAll(SagasOf(command).Select(id => read(new SagaQuery(id), cancellation)));
                growth = GrowthBy(command, sagas.Count(answer => answer.Result is null));
            }
            catch (ReadUnavailableException cause)
            {
                return Failures.Of(Code.Unavailable, cause.Message);
            }

            if (Problem(growth) is { } problem)
            {
                return Failures.Of(Code.NoSpace, problem);
            }

            if (TryExecute(command, growth, cancellation) is { } answer)
            {
                return await answer;
            }
        }
    }

    private Task WhenClaimsEnd()
    {
        lock (_gate)
        {
            return Task.WhenAll(_claims);
        }
    }

    private Growth GrowthBy(ParsedCommand command, int newSagas)
    {
        if (view.Counts is not { } counts)
        {
            return default;
        }

        var growth = new Growth(0, 0, newSagas);
        HashSet<(string Topic, string? Group)>? created = null;
        foreach (var operation in command.Operations)
        {
            var cost = operation.Cost;
            if (cost.Topic is { } topic && !counts.HasTopic(topic) && (created ??= []).Add((topic, null)))
            {
                growth = growth.Adding(HeapKind.Topics, EventWeights.OfTopic(topic)) with { Topics = growth.Topics + 1 };
            }

            if (cost.Group is { } group && !counts.HasGroup(group.Topic, group.Group) && (created ??= []).Add(group))
            {
                growth = growth.Adding(HeapKind.ConsumerGroups, EventWeights.OfGroup(group.Group)) with { Groups = growth.Groups + 1 };
            }

            if (cost.KafkaGroup is { } id && !counts.KafkaGroups.All.Contains(id))
            {
                growth = growth with { Groups = growth.Groups + 1 };
            }

            growth = cost.Heap is { } heap ? growth.Adding(heap.Kind, heap.BytesIn(counts)) : growth;
        }

        return growth;
    }

    private string? Problem(Growth growth) => CountProblem(growth) ?? view.HeapBudget.ProblemOf(growth.Kind, growth.Bytes);

    private string? CountProblem(Growth growth) =>
        _topics.Problem(view.Counts, growth.Topics)
            ?? _groups.Problem(view.Counts, growth.Groups)
            ?? _sagas.Problem(view.Counts, growth.Sagas);

    /// <summary>How many topics, groups and sagas a command creates, and what it adds to the heap.</summary>
    private readonly record struct Growth(int Topics, int Groups, int Sagas, HeapKind Kind = default, long Bytes = 0)
    {
        /// <summary>The kind that is refused first decides.</summary>
        public Growth Adding(HeapKind kind, long bytes) =>
            bytes <= 0 ? this : this with { Kind = Bytes > 0 && Kind < kind ? Kind : kind, Bytes = Bytes + bytes };

        public static Growth operator +(Growth a, Growth b) => new(a.Topics + b.Topics, a.Groups + b.Groups, a.Sagas + b.Sagas);

        public static Growth operator -(Growth a, Growth b) => new(a.Topics - b.Topics, a.Groups - b.Groups, a.Sagas - b.Sagas);
    }

    private sealed record Limit(string Things, string Key, int Max, string Remedy, Func<StateCounts, int> CountOf)
    {
        public bool IsExceeded(StateCounts? counts, long more) => Max > 0 && more > 0 && counts is not null && more > Max - CountOf(counts);

        public string? Problem(StateCounts? counts, int more) => IsExceeded(counts, more)
            ? $"no room for {(more == 1 ? "more" : $"{more} more")} {Things}: there are {CountOf(counts!)}, "
                + $"and actorcluster.{Key} is {Max}; {Remedy}, or raise it"
            : null;
    }
}
