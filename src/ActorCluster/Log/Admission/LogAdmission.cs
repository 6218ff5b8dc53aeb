using System.Diagnostics.CodeAnalysis;
using ActorCluster.Audit;
using ActorCluster.Core;
using ActorCluster.Core.Formats;
using ActorCluster.Machine.Wire;
using ActorCluster.Replication.Requests;
using ActorCluster.Settings;
using ActorCluster.StateMachine;

namespace ActorCluster.Admission;

/// <summary>Checks commands before the log: capacity, transaction length, log format.</summary>
internal sealed class LogAdmission
{
    private readonly int _maxBytes;
    private readonly string? _space;
    private readonly OperationCatalog _operations;
    private readonly InFlightRequests _requests;
    private readonly CommandAudit _audit;

    public LogAdmission(
        NodeSettings settings,
        NodeView view,
        OperationCatalog operations,
        InFlightRequests requests,
        FormatGate gate,
        StorageLimits room,
        AuditTrail audit)
    {
        _maxBytes = settings.Requests.MaxBytes;
        _space = view.SpaceName;
        _operations = operations;
        _requests = requests;
        _audit = new(audit, operations, gate, SubmitAsync);
        Formats = gate;
        var length = new TxnLimit(settings.Requests.MaxOperations, AppendAsync);
        Capacity = new NodeCapacity(settings, view, ReadAsync, length.ExecuteAsync)
        {
            Disk = room.Disk,
            HeapProblem = room.HeapProblem,
            Quota = room.Quota,
            KeyRoom = room.Keys,
        };
    }

    public NodeCapacity Capacity { get; }

    public FormatGate Formats { get; }

    /// <summary>Null in the default space.</summary>
    public PauseGate? Pauses { get; init; }

    public required RevisionGate Revisions { get; init; }

    public WriteFence? Fence { get; init; }

    /// <summary>Refuses an oversized command before decoding takes memory for it.</summary>
    public bool TryParse(
        ReadOnlyMemory<byte> bytes, [NotNullWhen(true)] out ParsedCommand? command, [NotNullWhen(false)] out Answer? refusal)
    {
        if (bytes.Length > _maxBytes)
        {
            command = null;
            refusal = Failures.TooLarge(bytes.Length, _maxBytes);
            return false;
        }

        return ParsedCommand.TryParse(_operations, bytes, out command, out refusal);
    }

    public Task<Answer> ExecuteAsync(ParsedCommand command, CancellationToken token) =>
        _space is not null && command.Has(Machine.Wire.Operation.AuthFieldNumber)
            ? Task.FromResult(Failures.Invalid(
                $"one command cannot span spaces '{_space}' and 'default', which has the users"))
            : Capacity.ExecuteAsync(command, command.FindLimits(), token);

    private Task<Answer> AppendAsync(ParsedCommand command, CancellationToken token)
    {
        var isOpen = Formats.IsOpenFor(command) && Pauses is not { IsOpen: false } && Revisions.IsOpen;
        return isOpen ? _audit.SubmitAsync(command, token) : AgreeFirstAsync(command, token);
    }

    private async Task<Answer> AgreeFirstAsync(ParsedCommand command, CancellationToken token)
    {
        try
        {
            await (Pauses is { IsOpen: false } ? Pauses.CopyAsync(token) : Task.CompletedTask);
            await (Revisions.IsOpen ? Task.CompletedTask : Revisions.RaiseAsync(token));
        }
        catch (ReadUnavailableException cause)
        {
            return Failures.Of(Failure.Types.Code.Unavailable, cause.Message);
        }

        return await Formats.AdmitAsync(command, token) ?? await _audit.SubmitAsync(command, token);
    }

    /// <summary>An ended cluster must still pause itself, and a held one must still archive itself.</summary>
    private Task<Answer> SubmitAsync(ParsedCommand command, CancellationToken token)
    {
        using var pass = Fence?.Enter();
        if (pass?.Refusal is { } refusal && !command.Has(refusal == WriteFence.Ended ? LogKind.SetPause : LogKind.OpenHistory))
        {
            return Task.FromResult(Failures.Of(Failure.Types.Code.Unavailable, refusal));
        }

        return _requests.ExecuteAsync(command.Bytes, token, isStrict: true, command);
    }

    private Task<ReadAnswer> ReadAsync(Query? query, CancellationToken token) =>
        _requests.ReadAsync(new ReadRequest(query, Consistency.Linearizable), token);
}

/// <summary>The limits on a replica's growth. Only a named space has a quota.</summary>
internal sealed record StorageLimits(DiskReserve Disk, Func<string?> HeapProblem, SpaceQuota? Quota, KeyRoom Keys);
