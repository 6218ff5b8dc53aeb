using System.Collections.Concurrent;
using ActorCluster.Audit;
using ActorCluster.Client.Messages;
using ActorCluster.Core;
using ActorCluster.Core.Audit;
using ActorCluster.Core.Formats;
using ActorCluster.Machine.Wire;
using ActorCluster.Peers;
using ActorCluster.StateMachine;

namespace ActorCluster.Admission;

/// <summary>
/// Keeps entries out of the log that a member would skip or apply differently. No command enters it before the members have agreed on a
/// <see cref="LogFormat"/>. A new cluster agrees on <see cref="LogFormat.Known"/>. Existing data moves only to
/// <see cref="LogFormat.Minimum"/>, so the previous release can open it until a command or a service needs more. While a member is older or
/// holds the format, that need is refused, and a new cluster begins at the minimum too. For a silent member its last answer counts.
/// Thread-safe.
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

    /// <summary>
    /// Whether this node has just founded the cluster. An empty log does not prove that, because registers and shared data are beside it.
    /// </summary>
    public Func<bool> IsNewCluster { get; init; } = () => false;

    /// <summary>Whether this node has applied any agreement.</summary>
    public bool HasAgreement => Agreed > 0;

    /// <summary>The members that still take part in the log, although they lack the minimum format or hold the data below it.</summary>
    public IReadOnlyList<NodeId> Unsupported => (Cluster ?? this).HasAgreedOn(Minimum) ? [] : MembersBelow(Minimum);

    /// <summary>The format that the data has or gets by itself, and the members that keep it there, by their last answers.</summary>
    public FormatStatus Status
    {
        get
        {
            var format = BeginsAtLatest ? LogFormat.Known : Math.Max(Agreed, Minimum);
            var below = format == LogFormat.Known ? [] : MembersBelow(LogFormat.Known);
            var holders = Array.FindAll(below, member => _answers.GetValueOrDefault(member)?.HoldsFormat == true);
            return new(format, LogFormat.Known, NamesOf(holders), NamesOf(below.Except(holders)));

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

    /// <summary>A named space follows the cluster with its next command, so the cluster's agreement wakes no sleeping space.</summary>
    private int Floor => Cluster?.HasAgreedOn(LogFormat.Known) == true ? LogFormat.Known : Minimum;

    /// <summary>
    /// A new cluster has no data for the previous release to open. Its founders have just met, so only an answer keeps it at the minimum,
    /// and a founder that has failed since does not.
    /// </summary>
    private bool BeginsAtLatest =>
        !HasAgreement && IsNewCluster() && !Array.Exists(MembersBelow(LogFormat.Known), _answers.ContainsKey);

    private NodeId[] Members => [peers.Self, .. peers.Others];

    /// <summary>Only looks. Work that no user has asked for calls this, because <see cref="CanUseAsync"/> can end the way back.</summary>
    public bool HasAgreedOn(int format) => format <= Agreed;

    /// <summary>Whether a command may enter the log without <see cref="AdmitAsync"/>.</summary>
    public bool IsOpenFor(ParsedCommand command) => HasAgreedOn(FormatFor(command));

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

        var target = Math.Max(format, Floor);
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

    private int FormatFor(ParsedCommand command) => Math.Max(command.Format, Floor);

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

    private bool IsBelow(NodeId member, int format) => format > (_answers.GetValueOrDefault(member)?.AllowedFormat ?? Minimum);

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

        if (BeginsAtLatest)
        {
            // No way back ends here, so there is nothing to audit.
            await RecordAsync(LogFormat.Known, audited: null);
            return true;
        }

        // Another node may have recorded an agreement while the members were asked.
        if (HasAgreedOn(format))
        {
            return true;
        }

        if (Cluster is null)
        {
            _blockers = MembersBelow(LogFormat.Known);
            if (MembersBelow(format).Length > 0)
            {
                return false;
            }
        }

        var endsWayBack = format > Minimum;
        await RecordAsync(format, endsWayBack ? Audit?.Prepare(format, need) : null);
        return true;
    }

    private async Task RecordAsync(int format, StoreAudit? audited)
    {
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
