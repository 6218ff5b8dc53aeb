using System.Diagnostics.CodeAnalysis;
using ActorCluster.Core;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Replication;
using ActorCluster.StateMachine;

namespace ActorCluster;

/// <summary>Checks commands before the log: capacity, transaction length, log format.</summary>
internal sealed class LogAdmission
{
    private readonly Replica _replica;
    private readonly InFlightRequests _requests;

    public LogAdmission(Replica replica, NodeView view, InFlightRequests requests, Upkeep.DiskReserve? disk)
    {
        _replica = replica;
        _requests = requests;
        Formats = new FormatGate(replica.PeerCalls, () => view.Counts?.AgreedFormat ?? 0, () => ReadAsync(null, default), RecordAsync)
        {
            Cluster = replica.IsDefault ? null : replica.Node.Default.Formats,
        };
        var operations = new TxnLimit(replica.Settings.Requests.MaxOperations, AppendAsync);
        Capacity = new NodeCapacity(replica.Settings, view, ReadAsync, operations.ExecuteAsync)
        {
            Disk = disk,
            HeapProblem = () => replica.Node.Checkup.Heap?.Problem,
            Quota = replica.Setup.QuotaBytes is { } quota ? new(replica.Scope.Space!, quota, view, requests.BytesInFlight) : null,
            KeyRoom = new(replica.Settings.Keys.QuotaBytes, replica.Setup.Snapshots.Stores is null ? Settings.HeapLimit.Bytes : null),
        };
    }

    public NodeCapacity Capacity { get; }

    public FormatGate Formats { get; }

    /// <summary>Refuses an oversized command before decoding takes memory for it.</summary>
    public bool TryParse(
        ReadOnlyMemory<byte> bytes, [NotNullWhen(true)] out ParsedCommand? command, [NotNullWhen(false)] out Answer? refusal)
    {
        if (bytes.Length > _replica.Settings.Requests.MaxBytes)
        {
            (command, refusal) = (null, Failures.TooLarge(bytes.Length, _replica.Settings.Requests.MaxBytes));
            return false;
        }

        return ParsedCommand.TryParse(_replica.Node.Operations, bytes, out command, out refusal);
    }

    public Task<Answer> ExecuteAsync(ParsedCommand command, CancellationToken token) =>
        !_replica.IsDefault && command.Has(Machine.Wire.Operation.AuthFieldNumber)
            ? Task.FromResult(Failures.Invalid(
                $"one command cannot span spaces '{_replica.Scope.Space}' and 'default', which has the users"))
            : Capacity.ExecuteAsync(command, command.FindLimits(), token);

    private Task<Answer> AppendAsync(ParsedCommand command, CancellationToken token) =>
        Formats.IsOpenFor(command) ? SubmitAsync(command, token) : AgreeFirstAsync(command, token);

    private async Task<Answer> AgreeFirstAsync(ParsedCommand command, CancellationToken token) =>
        await Formats.AdmitAsync(command, token) ?? await SubmitAsync(command, token);

    private Task<Answer> SubmitAsync(ParsedCommand command, CancellationToken token) =>
        _requests.ExecuteAsync(command.Bytes, token, isStrict: true, command);

    private Task<ReadAnswer> ReadAsync(Query? query, CancellationToken token) =>
        _requests.ReadAsync(new ReadRequest(query, Consistency.Linearizable), token);

    private Task<Answer> RecordAsync(Machine.Wire.Operation[] agreement) =>
        _requests.ExecuteAsync(CommandBytes.Of(_replica.System.Scheduler.Now, agreement), CancellationToken.None, isStrict: true);
}
