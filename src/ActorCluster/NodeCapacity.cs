using ActorCluster.Core;
using ActorCluster.Core.Events;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Sagas;
using ActorCluster.Kv;
using ActorCluster.Machine;
using ActorCluster.Settings;
using Answer = ActorCluster.Machine.Wire.Answer;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster;

/// <summary>
/// Refuses commands that would exceed the quota of keys or the number of topics, groups or sagas. Each node decides before a command
/// reaches the log, so the limits are no part of the replicated state. It counts its own commands that are under way, but not
/// those of other nodes.
/// </summary>
/// <param name="settings">The limits.</param>
/// <param name="view">What the state holds.</param>
/// <param name="read">Reads linearizably; without a query it only brings this node up to date.</param>
/// <param name="execute">The way into the log.</param>
internal sealed class NodeCapacity(
    NodeSettings settings,
    NodeView view,
    Func<Query?, CancellationToken, Task<ReadAnswer>> read,
    Func<ReadOnlyMemory<byte>, CancellationToken, Task<Answer>> execute)
{
    /// <summary>Three tags with their lengths, and a name of one letter.</summary>
    private const int SmallestOperationBytes = 7;
    private const int HeapBytesForSaga = 8 << 10;

    private readonly Lock _gate = new();
    private readonly HashSet<Task> _claims = [];
    private Growth _claimed;

    private readonly Limit _topics =
        new("topics", "events.max-topics", settings.Events.MaxTopics, "delete some", counts => counts.Topics);

    private readonly Limit _groups =
        new("consumer groups", "events.max-groups", settings.Events.MaxGroups, "delete some", counts => counts.Groups);

    private readonly Limit _sagas =
        new("unfinished sagas", "sagas.max-unfinished", settings.Sagas.MaxUnfinished, "let some end", counts => counts.UnfinishedSagas);

    /// <summary>Why the heap has no room for events and sagas; null if it has.</summary>
    public Func<string?> HeapProblem { get; init; } = () => null;

    public KeyRoom KeyRoom { get; } = new(settings.Keys.QuotaBytes, HeapLimit.Bytes);

    /// <summary>Why sagas must stop multiplying; null if they may go on. To undo them takes memory too, so this comes early.</summary>
    public string? SagasProblem => _sagas.Problem(view.Counts, 1)
        ?? (HeapProblem() is not null || view.Counts?.UnfinishedSagas > HeapLimit.Bytes / HeapBytesForSaga
            ? "no room for more sagas in the leader's heap"
            : null);

    private string? KeysProblem => view.KeySpace.Problem(KeyRoom);

    /// <summary>One text for each limit that is reached.</summary>
    public IEnumerable<string> Warnings() =>
        new[] { _topics, _groups, _sagas }.Select(limit => limit.Problem(view.Counts, 1))
            .Prepend(view.KeySpace.Warning(KeyRoom)).OfType<string>();

    public Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        // Far from all limits the command is not decoded. No operation adds more than one of a kind, and the margin covers one
        // addition by every other command that is under way.
        var (full, counts) = (KeysProblem, view.Counts);
        var most = (long)(bytes.Length / SmallestOperationBytes) + settings.Requests.MaxWaiting;
        var isNear = _topics.IsExceeded(counts, most) || _groups.IsExceeded(counts, most) || _sagas.IsExceeded(counts, most);
        var heap = HeapProblem();
        if ((full is null && heap is null && !isNear) || !CommandCodec.TryDecode(bytes, out var command, out _))
        {
            return execute(bytes, cancellation);
        }

        if (heap is not null && command.Operations[0] is not AdvanceSaga && command.Operations.Any(each => each is Publish or StartSaga))
        {
            return Task.FromResult(Failures.Of(Code.NoSpace, heap));
        }

        if (full is not null && command.Operations.Any(KeySpace.IsNeededBy))
        {
            return ConfirmKeysAsync(bytes, full, cancellation);
        }

        // A saga that has begun must be able to end, with its children and its events.
        return command.Operations[0] is AdvanceSaga
            ? execute(bytes, cancellation)
            : TryExecute(bytes, GrowthBy(command, SagasOf(command).Count()), cancellation) ?? ConfirmAsync(bytes, command, cancellation);
    }

    private static IEnumerable<string> SagasOf(Command command) =>
        command.Operations.OfType<StartSaga>().Select(start => start.Id).Distinct();

    private static string? TopicMadeBy(Operation operation) => operation switch
    {
        Publish publish => publish.Topic,
        ConfigureTopic or ConfigureGroup => ((TopicChange)operation).Topic,
        _ => null,
    };

    private static (string Topic, string Group)? GroupMadeBy(Operation operation) => operation switch
    {
        FetchGroup fetch => (fetch.Topic, fetch.Group),
        ConfigureGroup configure => (configure.Topic, configure.Group),
        ReceiveEvents { CreateAt: not null } receive => (receive.Topic, receive.Group),
        _ => null,
    };

    /// <summary>Sends the command if it fits beside those under way, and claims its room until it is answered; otherwise null.</summary>
    private Task<Answer>? TryExecute(ReadOnlyMemory<byte> bytes, Growth growth, CancellationToken cancellation)
    {
        if (growth == default)
        {
            return execute(bytes, cancellation);
        }

        var claim = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            if (Problem(_claimed + growth) is not null)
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
                return await execute(bytes, cancellation);
            }
            finally
            {
                lock (_gate)
                {
                    _claimed -= growth;
                    _claims.Remove(claim.Task);
                }

                claim.SetResult();
            }
        }
    }

    /// <summary>
    /// Only the cluster's present state refuses: this node may lag behind a deletion, a start may be a repetition, and a command that is
    /// under way may fail or create the same thing.
    /// </summary>
    private async Task<Answer> ConfirmAsync(ReadOnlyMemory<byte> bytes, Command command, CancellationToken cancellation)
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
            catch (ReadUnavailableException alone)
            {
                return Failures.Of(Code.Unavailable, alone.Message);
            }

            if (Problem(growth) is { } problem)
            {
                return Failures.Of(Code.NoSpace, problem);
            }

            if (TryExecute(bytes, growth, cancellation) is { } answer)
            {
                return await answer;
            }
        }
    }

    /// <summary>Room may just have been made at another node.</summary>
    private async Task<Answer> ConfirmKeysAsync(ReadOnlyMemory<byte> bytes, string problem, CancellationToken cancellation)
    {
        try
        {
            await read(null, cancellation);
        }
        catch (ReadUnavailableException)
        {
            return Failures.Of(Code.NoSpace, problem);
        }

        return KeysProblem is { } still ? Failures.Of(Code.NoSpace, still) : await ExecuteAsync(bytes, cancellation);
    }

    private Task WhenClaimsEnd()
    {
        lock (_gate)
        {
            return Task.WhenAll(_claims);
        }
    }

    private Growth GrowthBy(Command command, int newSagas)
    {
        if (view.Counts is not { } counts)
        {
            return default;
        }

        var topics = command.Operations.Select(TopicMadeBy).Where(topic => topic is not null && !counts.HasTopic(topic));
        var groups = command.Operations.Select(GroupMadeBy).Where(made => made is { } each && !counts.HasGroup(each.Topic, each.Group));
        return new Growth(topics.Distinct().Count(), groups.Distinct().Count(), newSagas);
    }

    private string? Problem(Growth growth) =>
        _topics.Problem(view.Counts, growth.Topics)
            ?? _groups.Problem(view.Counts, growth.Groups)
            ?? _sagas.Problem(view.Counts, growth.Sagas);

    /// <summary>How many of each kind a command creates.</summary>
    private readonly record struct Growth(int Topics, int Groups, int Sagas)
    {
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
