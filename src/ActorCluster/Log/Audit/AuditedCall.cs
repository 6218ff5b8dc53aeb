using ActorCluster.Core.Audit;

namespace ActorCluster.Audit;

/// <summary>
/// A request whose route is audited. It flows with the request's code, so <see cref="CommandAudit"/> finds it without any help from the
/// handler. Each change gets one record, even if the handler proposes it twice. Thread-safe.
/// </summary>
/// <param name="trail">That of the request's replica.</param>
/// <param name="findCaller">Is called only when a record is made.</param>
/// <param name="declared">The route's action; null if only the request's operations decide.</param>
internal sealed class AuditedCall(AuditTrail trail, Func<AuditCaller> findCaller, AuditedChange? declared)
{
    private static readonly AsyncLocal<AuditedCall?> Ambient = new();

    private readonly Lock _gate = new();
    private OrderedDictionary<AuditedChange, AuditRecord>? _proposed;
    private HashSet<AuditId>? _settled;
    private HashSet<AuditId>? _unknown;
    private AuditRecord? _begun;
    private Func<AuditRecord, Task>? _writeAhead;
    private volatile bool _hasEnded;

    public static AuditedCall? Current
    {
        get => Ambient.Value is { _hasEnded: false } call ? call : null;
        set => Ambient.Value = value;
    }

    public AuditTrail Trail => trail;

    public AuditCaller Caller => findCaller();

    public AuditedChange? Declared { get; private set; } = declared;

    /// <summary>Whether the action has one record of its own, so that its commands get none.</summary>
    public bool IsBesideLog => _begun is not null;

    /// <summary>Lets a handler name a target that is neither in the request's path nor in an operation.</summary>
    public static void NameTarget(string target)
    {
        if (Current is { Declared: { } change } call)
        {
            call.Declared = change with { Target = target };
        }
    }

    /// <summary>Lets a handler name the settings of an action that no operation describes. They must hold no secret or payload.</summary>
    public static void NameDetails(params IEnumerable<(string Name, object? Value)> settings)
    {
        if (Current is { Declared: { } change } call)
        {
            call.Declared = change with { Details = AuditDetails.Of(settings) };
        }
    }

    /// <summary>Lets a handler say that its details leave out a value. See <see cref="AuditedChange.HidesValue"/>.</summary>
    public static void NoteHiddenValue()
    {
        if (Current is { Declared: { } change } call)
        {
            call.Declared = change with { HidesValue = true };
        }
    }

    /// <summary>Adds the named target to the record that was stored ahead. For an action that may stop this node.</summary>
    public static Task StoreTargetAsync() =>
        Current is { _writeAhead: { } writeAhead } call ? writeAhead(call.Revise(AuditOutcome.Unknown, "")) : Task.CompletedTask;

    /// <summary>Stores a record before an action that is no command.</summary>
    public Task BeginBesideLogAsync(Func<AuditRecord, Task> writeAhead)
    {
        _writeAhead = writeAhead;
        _begun = trail.Create(findCaller(), Declared!, AuditOutcome.Unknown);
        return writeAhead(_begun);
    }

    /// <summary>Returns the record for an operation; null if it needs none.</summary>
    /// <param name="described">What the operation says of itself.</param>
    /// <param name="isFirst">Whether it begins its command, and so may stand for the route's action.</param>
    public AuditRecord? Propose(AuditedChange? described, bool isFirst)
    {
        lock (_gate)
        {
            if ((isFirst ? AsDeclared(described) : described) is not { } change)
            {
                return null;
            }

            if (Declared is { OperatorReason: not "" and var reason })
            {
                change = change with { OperatorReason = reason };
            }

            _proposed ??= [];
            if (!_proposed.TryGetValue(change, out var record))
            {
                _proposed[change] = record = trail.Create(findCaller(), change, AuditOutcome.Succeeded);
            }

            return IsSettled(record) ? null : record;
        }
    }

    /// <summary>Notes that a proposed change has taken effect.</summary>
    public void Settle(AuditRecord record)
    {
        lock (_gate)
        {
            (_settled ??= []).Add(record.Id);
        }
    }

    /// <summary>Notes that a change may take effect later. It has not failed, and a repeat still needs its record.</summary>
    public void LeaveUnknown(AuditRecord record)
    {
        lock (_gate)
        {
            (_unknown ??= []).Add(record.Id);
        }
    }

    /// <summary>Ends a request that has its record already.</summary>
    public void Dismiss() => _hasEnded = true;

    /// <summary>Records what the request's commands have not. A success without a change, such as a dry run, gets no record.</summary>
    public void End(AuditOutcome outcome, string reason)
    {
        if (_begun is not null)
        {
            trail.Add(Revise(outcome, reason));
        }
        else if (!_hasEnded && outcome != AuditOutcome.Succeeded)
        {
            foreach (var record in FindUnsettled())
            {
                trail.AddThrottled(record with { Outcome = AuditOutcome.Failed, Reason = reason });
            }
        }

        _hasEnded = true;
    }

    private AuditRecord Revise(AuditOutcome outcome, string reason) =>
        trail.Create(_begun!.Caller, Declared!, outcome, reason) with { Id = _begun.Id };

    /// <summary>The route knows the action better: a saga's "retry" and "skip" are the same operation.</summary>
    private AuditedChange? AsDeclared(AuditedChange? described)
    {
        if (described is null)
        {
            return IsDeclaredSettled() ? null : Declared;
        }

        return described.Subject == Declared?.Subject ? described with { Action = Declared.Action } : described;
    }

    private List<AuditRecord> FindUnsettled()
    {
        lock (_gate)
        {
            List<AuditRecord> unsettled = [.. _proposed?.Values.Where(record => !IsSettled(record)) ?? []];
            var failedEarly = unsettled.Count == 0 && Declared is not null && !IsDeclaredSettled();
            unsettled.RemoveAll(record => _unknown?.Contains(record.Id) == true);
            return failedEarly ? [trail.Create(findCaller(), Declared!, AuditOutcome.Failed)] : unsettled;
        }
    }

    private bool IsSettled(AuditRecord record) => _settled?.Contains(record.Id) == true;

    private bool IsDeclaredSettled() =>
        _proposed?.Values.Any(record => record.Change.Action == Declared?.Action && IsSettled(record)) == true;
}
