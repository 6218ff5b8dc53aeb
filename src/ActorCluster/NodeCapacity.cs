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
/// reaches the log, so the limits are no part of the replicated state. Commands that are under way are not counted.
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

    private readonly Limit _topics =
        new("topics", "events.max-topics", settings.Events.MaxTopics, "delete some", counts => counts.Topics);

    private readonly Limit _groups =
        new("consumer groups", "events.max-groups", settings.Events.MaxGroups, "delete some", counts => counts.Groups);

    private readonly Limit _sagas =
        new("unfinished sagas", "sagas.max-unfinished", settings.Sagas.MaxUnfinished, "let some end", counts => counts.UnfinishedSagas);

    private string? KeysProblem => view.KeySpace.Problem(settings.Keys.QuotaBytes);

    /// <summary>One text for each limit that is reached.</summary>
    public IEnumerable<string> Warnings() =>
        new[] { KeysProblem, _topics.Problem(view.Counts, 1), _groups.Problem(view.Counts, 1), _sagas.Problem(view.Counts, 1) }
            .OfType<string>();

    public Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        // Far from all limits the command is not decoded: no operation adds more than one of a kind.
        var (full, counts, most) = (KeysProblem, view.Counts, bytes.Length / SmallestOperationBytes);
        var isNear = _topics.IsExceeded(counts, most) || _groups.IsExceeded(counts, most) || _sagas.IsExceeded(counts, most);
        if ((full is null && !isNear) || !CommandCodec.TryDecode(bytes, out var command, out _))
        {
            return execute(bytes, cancellation);
        }

        if (full is not null && command.Operations.Any(KeySpace.IsNeededBy))
        {
            return Task.FromResult(Failures.Of(Code.NoSpace, full));
        }

        // A saga that has begun must be able to end, with its children and its events.
        var isMove = command.Operations[0] is AdvanceSaga;
        return isMove || Problem(command, SagasOf(command).Count()) is null
            ? execute(bytes, cancellation)
            : ConfirmAsync(bytes, command, cancellation);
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

    /// <summary>This node may lag behind a deletion, and a start may be a repetition: only the cluster's present state refuses.</summary>
    private async Task<Answer> ConfirmAsync(ReadOnlyMemory<byte> bytes, Command command, CancellationToken cancellation)
    {
        int newSagas;
        try
        {
            await read(null, cancellation);
            var sagas = await Task.WhenAll(SagasOf(command).Select(id => read(new SagaQuery(id), cancellation)));
            newSagas = sagas.Count(answer => answer.Result is null);
        }
        catch (ReadUnavailableException alone)
        {
            return Failures.Of(Code.Unavailable, alone.Message);
        }

        return Problem(command, newSagas) is { } problem ? Failures.Of(Code.NoSpace, problem) : await execute(bytes, cancellation);
    }

    private string? Problem(Command command, int newSagas)
    {
        if (view.Counts is not { } counts)
        {
            return null;
        }

        var topics = command.Operations.Select(TopicMadeBy).Where(topic => topic is not null && !counts.HasTopic(topic));
        var groups = command.Operations.Select(GroupMadeBy).Where(made => made is { } each && !counts.HasGroup(each.Topic, each.Group));
        return _topics.Problem(counts, topics.Distinct().Count())
            ?? _groups.Problem(counts, groups.Distinct().Count())
            ?? _sagas.Problem(counts, newSagas);
    }

    private sealed record Limit(string Things, string Key, int Max, string Remedy, Func<StateCounts, int> CountOf)
    {
        public bool IsExceeded(StateCounts? counts, int more) => Max > 0 && more > 0 && counts is not null && more > Max - CountOf(counts);

        public string? Problem(StateCounts? counts, int more) => IsExceeded(counts, more)
            ? $"no room for {(more == 1 ? "more" : $"{more} more")} {Things}: there are {CountOf(counts!)}, "
                + $"and actorcluster.{Key} is {Max}; {Remedy}, or raise it"
            : null;
    }
}
