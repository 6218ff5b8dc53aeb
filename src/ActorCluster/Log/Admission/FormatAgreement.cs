using System.Collections.Concurrent;
using ActorCluster.Core;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;

namespace ActorCluster.StateMachine;

/// <summary>
/// Records in the log the latest format that all members know. The first time, that happens when a request needs it, because no node can
/// return to an earlier release afterwards. For a silent member its last answer counts. Safe for use by many threads at once.
/// </summary>
/// <param name="agreed">The format of the last agreement that this node has applied, or 0.</param>
/// <param name="others">The other members, once this node has caught up with a majority.</param>
/// <param name="formatOf">Asks a member for its latest format; null if it does not answer.</param>
/// <param name="record">Submits the agreement on a format to the log.</param>
internal sealed class FormatAgreement(
    Func<int> agreed, Func<Task<IEnumerable<NodeId>>> others, Func<NodeId, Task<int?>> formatOf, Func<int, Task<Answer>> record)
    : IFormatAgreement
{
    /// <summary>A member that has just started may miss the first questions.</summary>
    private const int MaxRounds = 3;

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<NodeId, int> _formats = [];
    private Task<int>? _attempt;
    private volatile NodeId[] _lacking = [];

    /// <summary>
    /// For a named space, the format that the default space has agreed on. A space goes no further, because it can move to any node.
    /// </summary>
    public Func<int>? ClusterFormat { get; init; }

    private int Ceiling => ClusterFormat is null ? LogFormat.Known : Math.Max(ClusterFormat(), LogFormat.CheckedOutcomes);

    public bool IsAgreedOn(int format) => agreed() >= format;

    /// <summary>The members that kept a request from using a format. Requests do not ask again until a survey finds none.</summary>
    public IReadOnlyList<NodeId> BlockersOf(int format) =>
        IsAgreedOn(format) ? [] : Array.FindAll(_lacking, member => LastFormatOf(member) < format);

    public async ValueTask<bool> AgreeOnFormatAsync(int format, CancellationToken cancellationToken)
    {
        if (IsAgreedOn(format) || format > Ceiling || BlockersOf(format).Count > 0)
        {
            return IsAgreedOn(format);
        }

        Task<int> attempt;
        lock (_gate)
        {
            attempt = _attempt = _attempt is { IsCompleted: false } ? _attempt : AttemptAsync();
        }

        return await attempt.WaitAsync(cancellationToken) >= format;
    }

    /// <summary>Asks the members that may lack the latest format. Call it regularly: a member may be down when it matters.</summary>
    public async Task SurveyAsync(IEnumerable<NodeId> members)
    {
        var lacking = await AskAsync([.. members.Where(LacksLatest)]);
        if (_lacking.Length > 0)
        {
            _lacking = lacking;
        }
    }

    /// <summary>After a space's first agreement, which needs answers with the members' read models, the cluster speaks for them.</summary>
    private int LastFormatOf(NodeId member) =>
        ClusterFormat is not null && agreed() > 0 ? ClusterFormat() : _formats.GetValueOrDefault(member);

    private bool LacksLatest(NodeId member) => LastFormatOf(member) < LogFormat.Known;

    /// <returns>The format that is agreed afterwards.</returns>
    private async Task<int> AttemptAsync()
    {
        NodeId[] members = [.. await others()];
        if (IsAgreedOn(Ceiling))
        {
            return agreed();
        }

        // All members are asked again, because one may have returned to an earlier release.
        var lacking = await AskAsync(members);
        for (var round = 1; round < MaxRounds && lacking.Any(member => !_formats.ContainsKey(member)); round++)
        {
            lacking = await AskAsync(lacking);
        }

        _lacking = lacking;
        var common = members.Select(LastFormatOf).Append(Ceiling).Min();
        if (common < LogFormat.CheckedOutcomes || IsAgreedOn(common))
        {
            return agreed();
        }

        return (await record(common)).Failure is { } failure
            ? throw new ReadUnavailableException($"nothing was applied: the members could not agree on a log format ({failure.Code})")
            : common;
    }

    /// <returns>The members that are older, or have never answered.</returns>
    private async Task<NodeId[]> AskAsync(NodeId[] members)
    {
        await Task.WhenAll(members.Select(async member =>
        {
            if (await formatOf(member) is { } format)
            {
                _formats[member] = format;
            }
        }));
        return [.. members.Where(LacksLatest)];
    }
}
