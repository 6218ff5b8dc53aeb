using System.Collections.Concurrent;
using ActorCluster.Core;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;

namespace ActorCluster.StateMachine;

/// <summary>
/// Records in the log that all members know <see cref="LogFormat.Known"/>. That happens when a request first needs the format, because no
/// node can return to an earlier release afterwards. For a silent member its last answer counts. Safe for use by many threads at once.
/// </summary>
/// <param name="isAgreed">Whether this node has applied the agreement.</param>
/// <param name="others">The other members, once this node has caught up with a majority.</param>
/// <param name="formatOf">Asks a member for its latest format; null if it does not answer.</param>
/// <param name="record">Submits the agreement to the log.</param>
internal sealed class FormatAgreement(
    Func<bool> isAgreed, Func<Task<IEnumerable<NodeId>>> others, Func<NodeId, Task<int?>> formatOf, Func<Task<Answer>> record)
    : IFormatAgreement
{
    /// <summary>A member that has just started may miss the first questions.</summary>
    private const int MaxRounds = 3;

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<NodeId, int> _formats = [];
    private Task<bool>? _attempt;
    private volatile NodeId[] _blockers = [];

    public bool IsAgreed => isAgreed();

    /// <summary>The members that kept a request from using the format. Requests do not ask again until a survey finds none.</summary>
    public IReadOnlyList<NodeId> Blockers => isAgreed() ? [] : _blockers;

    public ValueTask<bool> AgreeOnFormatAsync(CancellationToken cancellationToken)
    {
        if (isAgreed() || _blockers.Length > 0)
        {
            return new(isAgreed());
        }

        lock (_gate)
        {
            _attempt = _attempt is { IsCompleted: false } ? _attempt : AttemptAsync();
            return new(_attempt.WaitAsync(cancellationToken));
        }
    }

    /// <summary>Asks the members that are not known to have the format. Call it regularly: a member may be down when it matters.</summary>
    public async Task SurveyAsync(IEnumerable<NodeId> members)
    {
        var lacking = await AskAsync([.. members.Where(LacksFormat)]);
        if (_blockers.Length > 0)
        {
            _blockers = lacking;
        }
    }

    private bool LacksFormat(NodeId member) => _formats.GetValueOrDefault(member) < LogFormat.Known;

    private async Task<bool> AttemptAsync()
    {
        NodeId[] members = [.. await others()];
        if (isAgreed())
        {
            return true;
        }

        // All members are asked again, because one may have returned to an earlier release.
        var lacking = await AskAsync(members);
        for (var round = 1; round < MaxRounds && lacking.Length > 0 && !lacking.Any(_formats.ContainsKey); round++)
        {
            lacking = await AskAsync(lacking);
        }

        _blockers = lacking;
        if (lacking.Length > 0)
        {
            return isAgreed();
        }

        return (await record()).Failure is { } failure
            ? throw new ReadUnavailableException($"nothing was applied: the members could not agree on a log format ({failure.Code})")
            : true;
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
        return [.. members.Where(LacksFormat)];
    }
}
