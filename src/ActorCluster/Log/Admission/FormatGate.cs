using System.Collections.Concurrent;
using ActorCluster.Audit;
using ActorCluster.Client.Messages;
using ActorCluster.Core;
using ActorCluster.Core.Formats;
using ActorCluster.Legacy.Admission;
using ActorCluster.Machine.Wire;
using ActorCluster.Peers;
using ActorCluster.StateMachine;

namespace ActorCluster.Admission;

/// <summary>
/// Keeps entries out of the log that a member would skip or apply differently. Before the first command that needs a
/// <see cref="LogFormat"/>, the log records the members' agreement on that format, and on no later one. So the previous release can open
/// the data until somebody needs <see cref="LogFormat.Known"/>. While a member is older or holds the format, that need is refused. For a
/// silent member its last answer counts. Safe for use by many threads at once.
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
    private readonly Dictionary<int, Task<bool>> _attempts = [];
    private Task _survey = Task.CompletedTask;

    /// <summary>The members that have blocked an agreement. Requests do not ask them again until a survey finds them ready.</summary>
    private volatile NodeId[] _blockers = [];

    /// <summary>For a named space, the default space's gate. That agrees first, because a space can move to any node.</summary>
    public FormatGate? Cluster { get; init; }

    /// <summary>Records who has ended the way back to the previous release. Null in a named space.</summary>
    public FormatAudit? Audit { get; init; }

    /// <summary>Whether this node has applied any agreement.</summary>
    public bool HasAgreement => Agreed > 0;

    /// <summary>Whether the cluster has agreed on the latest format, so that using it here ends no way back.</summary>
    public bool IsLatestInUse => (Cluster ?? this).HasAgreedOn(LogFormat.Known);

    /// <summary>The members that still take part in the log, although this release cannot run beside theirs.</summary>
    public IReadOnlyList<NodeId> Unsupported => HasAgreedOn(Minimum) ? [] : MembersBelow(Minimum);

    /// <summary>Whether a member has answered that it holds the format, or does not know the latest one.</summary>
    public bool HasMemberBehind => Array.Exists(MembersBelow(LogFormat.Known), _answers.ContainsKey);

    /// <summary>The format that the data has or gets by itself, and the members that keep it there, by their last answers.</summary>
    public FormatStatus Status
    {
        get
        {
            var below = HasAgreedOn(LogFormat.Known) ? [] : MembersBelow(LogFormat.Known);
            var holders = Array.FindAll(below, member => _answers.GetValueOrDefault(member)?.HoldsFormat == true);
            return new(Math.Max(Agreed, Minimum), LogFormat.Known, NamesOf(holders), NamesOf(below.Except(holders)));

            static string[] NamesOf(IEnumerable<NodeId> members) =>
                [.. members.Select(member => member.Name).Order(StringComparer.Ordinal)];
        }
    }

    /// <summary>
    /// The lowest format that the members agree on. A member that has never answered is assumed to know it. If that member does not, it
    /// stops at the agreement's entry.
    /// </summary>
    private static int Minimum => LogFormat.Minimum;

    private int Agreed => agreed();

    private NodeId[] Members => [peers.Self, .. peers.Others];

    /// <summary>Only looks. Work that no user has asked for calls this, because <see cref="CanUseAsync"/> can end the way back.</summary>
    public bool HasAgreedOn(int format) => format <= Agreed;

    /// <summary>Whether a command may enter the log without <see cref="AdmitAsync"/>.</summary>
    public bool IsOpenFor(ParsedCommand command) =>
        HasAgreedOn(FormatFor(command)) || (!(HasAgreement && IsLatestInUse) && UnagreedLog.MayTake(command));

    /// <returns>The refusal; null if the command may enter the log.</returns>
    public async Task<Answer?> AdmitAsync(ParsedCommand command, CancellationToken token)
    {
        if (IsOpenFor(command))
        {
            return null;
        }

        try
        {
            var newest = command.Operations.MaxBy(operation => operation.Kind.Format).Value;
            var need = new FormatNeed($"operation {newest.GetType().Name}", AuditedCall.Current?.Caller);
            var refusal = await RequireAsync(FormatFor(command), need, token);
            return refusal is null ? null : Failures.Of(Failure.Types.Code.Unavailable, refusal);
        }
        catch (ReadUnavailableException alone)
        {
            return Failures.Of(Failure.Types.Code.Unavailable, alone.Message);
        }
    }

    /// <summary>As <see cref="RequireAsync"/>, for a caller that has its own refusal.</summary>
    public async ValueTask<bool> CanUseAsync(int format, CancellationToken token) =>
        HasAgreedOn(format) || await RequireAsync(format, new("a new feature", AuditedCall.Current?.Caller), token) is null;

    /// <summary>
    /// Makes the members agree on a format, unless they have. From then on every node answers at once, also after a restart and while
    /// members are down.
    /// </summary>
    /// <returns>Why they cannot; null if they have agreed.</returns>
    /// <exception cref="ReadUnavailableException">Nothing is recorded yet, and no majority answers.</exception>
    public async ValueTask<string?> RequireAsync(int format, FormatNeed need, CancellationToken token)
    {
        if (HasAgreedOn(format))
        {
            return null;
        }

        var target = Math.Max(format, Minimum);
        if (Cluster is not null && await Cluster.RequireAsync(target, need, token) is { } refusal)
        {
            return refusal;
        }

        var isBlocked = Array.Exists(_blockers, member => IsBelow(member, target));
        return !isBlocked && await AttemptOnceAsync(target, need).WaitAsync(token) ? null : RefusalOf(target);
    }

    /// <summary>
    /// Call it regularly: a member may be down when it matters. The cluster asks all members, because one that was ready may have restarted
    /// with a hold or the previous release. A space asks only those that may lack the latest format.
    /// </summary>
    public Task SurveyAsync()
    {
        lock (_gate)
        {
            return _survey = _survey.IsCompleted ? AskAgainAsync() : _survey;
        }

        async Task AskAgainAsync()
        {
            await AskAsync(Cluster is null ? Members : MembersBelow(LogFormat.Known));
            _blockers = _blockers.Length > 0 ? MembersBelow(LogFormat.Known) : _blockers;
        }
    }

    /// <summary>The current <see cref="Status"/>. A member may have returned to an earlier release, or begun to hold the format.</summary>
    /// <exception cref="ReadUnavailableException">No majority answers.</exception>
    public async Task<FormatStatus> ReadStatusAsync()
    {
        await catchUp();
        await AskAsync(HasAgreedOn(LogFormat.Known) ? [] : Members);
        return Status;
    }

    /// <summary>A named space follows the cluster with its next command, so the agreement wakes no sleeping space.</summary>
    private int FormatFor(ParsedCommand command) => IsLatestInUse ? LogFormat.Known : Math.Max(command.Format, Minimum);

    private string RefusalOf(int format)
    {
        var status = Status;
        if (format > Minimum && status.HeldBy.Length > 0)
        {
            return $"this needs log format {format}, but {status.Hold}";
        }

        var names = MembersBelow(format) is [_, ..] older ? string.Join(", ", older) : "some members";
        return $"this needs a later release at {names}: upgrade or start them first";
    }

    private bool IsBelow(NodeId member, int format) => _answers.GetValueOrDefault(member) switch
    {
        null => format > Minimum,
        { HoldsFormat: true } => format > Minimum,
        var abilities => format > abilities.LogFormat,
    };

    private NodeId[] MembersBelow(int format) => Array.FindAll(Members, member => IsBelow(member, format));

    private Task<bool> AttemptOnceAsync(int format, FormatNeed need)
    {
        lock (_gate)
        {
            if (_attempts.GetValueOrDefault(format) is not { IsCompleted: false } attempt)
            {
                attempt = AttemptAsync(format, need);
                _attempts[format] = attempt;
            }

            return attempt;
        }
    }

    /// <returns>Whether the format is agreed afterwards.</returns>
    private async Task<bool> AttemptAsync(int format, FormatNeed need)
    {
        await catchUp();
        if (HasAgreedOn(format))
        {
            return true;
        }

        // The cluster speaks for the members of a space. Only a space's first agreement needs their answers, for their read models.
        if (Cluster is null || !HasAgreement)
        {
            await AskAllAsync();
        }

        if (Cluster is null)
        {
            _blockers = MembersBelow(LogFormat.Known);
            if (MembersBelow(format).Length > 0)
            {
                return false;
            }
        }

        if (!HasAgreedOn(format))
        {
            await RecordAsync(format, need);
        }

        return true;
    }

    private async Task RecordAsync(int format, FormatNeed need)
    {
        var audited = format > Minimum ? Audit?.Prepare(format, need) : null;
        var operations = AgreementOn(format);
        if (audited is not null)
        {
            operations.Add(WireOperations.Of(audited));
        }

        if ((await record([.. operations])).Failure is { } failure)
        {
            throw new ReadUnavailableException($"nothing was applied: the members could not agree on a log format ({failure.Code})");
        }

        if (audited is not null)
        {
            Audit!.Log(format, audited);
        }
    }

    /// <summary>The first agreement names every member's read models, so that retention waits for them from its first event on.</summary>
    private List<Machine.Wire.Operation> AgreementOn(int format) =>
    [
        WireOperations.Of(LogFormat.AgreementOn(format), new Events.Wire.Nothing()),
        .. from member in peers.Others.Append(peers.Self)
           let projections = _answers.GetValueOrDefault(member)?.Projections
           where !HasAgreement && projections is not null
           select EventKinds.Projections(member.Name, projections),
    ];

    /// <summary>All members are asked again, because one may have returned to an earlier release.</summary>
    private async Task AskAllAsync()
    {
        await AskAsync(Members);
        for (var round = 1; round < MaxRounds; round++)
        {
            await AskAsync([.. peers.Others.Where(member => !_answers.ContainsKey(member))]);
        }
    }

    private Task AskAsync(NodeId[] members) => Task.WhenAll(members.Select(async member =>
    {
        if ((await peers.AskAsync(member, Abilities.Question, default)).Value is { } abilities)
        {
            _answers[member] = abilities;
        }
    }));
}
