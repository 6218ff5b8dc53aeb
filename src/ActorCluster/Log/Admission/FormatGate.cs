using System.Collections.Concurrent;
using ActorCluster.Core;
using ActorCluster.Core.Formats;
using ActorCluster.Legacy.Admission;
using ActorCluster.Machine.Wire;
using ActorCluster.Peers;
using ActorCluster.StateMachine;

namespace ActorCluster.Admission;

/// <summary>
/// Keeps entries out of the log that a member would skip or apply differently. Before the first command that needs a
/// <see cref="LogFormat"/>, the log records the latest format that all members know. No node can return to an earlier release afterwards.
/// While a member is older, such a command is refused. A command whose rules the format only changes passes with its earlier meaning.
/// For a silent member its last answer counts. Safe for use by many threads at once.
/// </summary>
/// <param name="peers">Asks the members for their formats.</param>
/// <param name="agreed">The format of the last agreement that this node has applied, or 0.</param>
/// <param name="catchUp">Completes once this node has caught up with a majority, and so knows the members.</param>
/// <param name="record">Submits an agreement to the log.</param>
internal sealed class FormatGate(
    IPeerCalls peers, Func<int> agreed, Func<Task> catchUp, Func<Machine.Wire.Operation[], Task<Answer>> record)
{
    /// <summary>A member that has just started may miss the first questions.</summary>
    private const int MaxRounds = 3;

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<NodeId, Abilities> _answers = [];
    private Task _survey = Task.CompletedTask;
    private Task<int> _attempt = Task.FromResult(0);
    private volatile NodeId[] _blockers = [];

    /// <summary>For a named space, the default space's gate. A space goes no further, because it can move to any node.</summary>
    public FormatGate? Cluster { get; init; }

    /// <summary>
    /// The lowest format that the members agree on. A member that has never answered is assumed to know it. If that member does not, it
    /// stops at the agreement's entry.
    /// </summary>
    private static int Minimum => LogFormat.Minimum;

    /// <summary>Whether this node has applied any agreement.</summary>
    public bool HasAgreement => Agreed > 0;

    /// <summary>Whether this node has applied the agreement on its latest format.</summary>
    public bool IsUpToDate => IsOpenFor(LogFormat.Known);

    /// <summary>The members that still take part in the log, although this release cannot run beside theirs.</summary>
    public IReadOnlyList<NodeId> Unsupported => IsOpenFor(Minimum) ? [] : MembersBelow(Minimum);

    /// <summary>The members that have blocked an agreement. Requests do not ask them again until a survey finds them upgraded.</summary>
    public IReadOnlyList<NodeId> Blockers => _blockers;

    private int Agreed => agreed();

    private int Ceiling => Cluster is null ? LogFormat.Known : Math.Max(Cluster.Agreed, Minimum);

    /// <summary>Whether a command may enter the log without <see cref="AdmitAsync"/>.</summary>
    public bool IsOpenFor(ParsedCommand command) => IsUpToDate || IsOpenFor(Math.Max(RequiredBy(command), PreferredBy(command)));

    /// <returns>The refusal; null if the command may enter the log.</returns>
    public async Task<Answer?> AdmitAsync(ParsedCommand command, CancellationToken token)
    {
        try
        {
            var required = RequiredBy(command);
            if (!await CanUseAsync(required, token))
            {
                var older = (required > Cluster?.Agreed ? Cluster : this).MembersBelow(required);
                var names = older.Length > 0 ? string.Join(", ", older) : "some members";
                return Failures.Of(Failure.Types.Code.Unavailable, $"this needs a later release at {names}: upgrade or start them first");
            }

            await CanUseAsync(PreferredBy(command), token);
            return null;
        }
        catch (ReadUnavailableException alone)
        {
            return Failures.Of(Failure.Types.Code.Unavailable, alone.Message);
        }
    }

    /// <summary>
    /// Whether the members can apply a format. The first call that finds this records the agreement. From then on every node answers at
    /// once, also after a restart and while members are down.
    /// </summary>
    /// <exception cref="ReadUnavailableException">Nothing is recorded yet, and no majority answers.</exception>
    public async ValueTask<bool> CanUseAsync(int format, CancellationToken token)
    {
        if (IsOpenFor(format) || format > Ceiling)
        {
            return IsOpenFor(format);
        }

        return !Array.Exists(_blockers, member => IsBelow(member, format)) && await AttemptOnceAsync().WaitAsync(token) >= format;
    }

    /// <summary>Asks the members that may lack the latest format. Call it regularly: a member may be down when it matters.</summary>
    public Task SurveyAsync()
    {
        lock (_gate)
        {
            return _survey = _survey.IsCompleted ? AskAgainAsync() : _survey;
        }

        async Task AskAgainAsync()
        {
            await AskAsync([.. peers.Others.Where(member => LastFormatOf(member) is null or < LogFormat.Known)]);
            _blockers = _blockers.Length > 0 ? MembersBelow(LogFormat.Known) : _blockers;
        }
    }

    private static int PreferredBy(ParsedCommand command)
    {
        var format = 0;
        foreach (var operation in command.Operations)
        {
            format = Math.Max(format, LogFormat.ThatChanged(operation.Kind.Number));
        }

        return format;
    }

    private static int RequiredBy(ParsedCommand command) => UnagreedLog.MayTake(command) ? 0 : Math.Max(command.Format, Minimum);

    private bool IsOpenFor(int format) => format <= Agreed;

    /// <summary>After a space's first agreement, which needs answers with the members' read models, the cluster speaks for them.</summary>
    private int? LastFormatOf(NodeId member) =>
        Cluster is not null && HasAgreement ? Ceiling : _answers.GetValueOrDefault(member)?.LogFormat;

    private bool IsBelow(NodeId member, int format) => (LastFormatOf(member) ?? Minimum) < format;

    private NodeId[] MembersBelow(int format) => [.. peers.Others.Where(member => IsBelow(member, format))];

    private Task<int> AttemptOnceAsync()
    {
        lock (_gate)
        {
            return _attempt = _attempt.IsCompleted ? AttemptAsync() : _attempt;
        }
    }

    /// <returns>The format that is agreed afterwards.</returns>
    private async Task<int> AttemptAsync()
    {
        await catchUp();
        if (Agreed >= Ceiling || (Cluster is not null && !await Cluster.CanUseAsync(Minimum, CancellationToken.None)))
        {
            return Agreed;
        }

        // All members are asked again, because one may have returned to an earlier release.
        await AskAsync([peers.Self, .. peers.Others]);
        for (var round = 1; round < MaxRounds; round++)
        {
            await AskAsync([.. peers.Others.Where(member => LastFormatOf(member) is null)]);
        }

        _blockers = MembersBelow(LogFormat.Known);
        var common = peers.Others.Select(member => LastFormatOf(member) ?? Minimum).Append(Ceiling).Min();
        if (common < Minimum || Agreed >= common)
        {
            return Agreed;
        }

        return (await record(AgreementOn(common))).Failure is { } failure
            ? throw new ReadUnavailableException($"nothing was applied: the members could not agree on a log format ({failure.Code})")
            : common;
    }

    /// <summary>The first agreement names every member's read models, so that retention waits for them from its first event on.</summary>
    private Machine.Wire.Operation[] AgreementOn(int format) =>
    [
        WireOperations.Of(LogFormat.AgreementOn(format), new Events.Wire.Nothing()),
        .. from member in peers.Others.Append(peers.Self)
           let projections = _answers.GetValueOrDefault(member)?.Projections
           where !HasAgreement && projections is not null
           select EventKinds.Projections(member.Name, projections),
    ];

    private Task AskAsync(NodeId[] members) => Task.WhenAll(members.Select(async member =>
    {
        if ((await peers.AskAsync(member, Abilities.Question, default)).Value is { } abilities)
        {
            _answers[member] = abilities;
        }
    }));
}
