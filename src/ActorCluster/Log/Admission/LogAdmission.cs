using System.Diagnostics.CodeAnalysis;
using ActorCluster.Core;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Replication;
using ActorCluster.Settings;
using ActorCluster.StateMachine;

namespace ActorCluster;

/// <summary>Checks commands before the log: capacity, transaction length, format agreement, members' releases.</summary>
internal sealed class LogAdmission
{
    private readonly LogHost _host;
    private readonly NodeView _view;
    private readonly InFlightRequests _requests;

    public LogAdmission(LogHost host, NodeView view, InFlightRequests requests, Upkeep.DiskReserve? disk)
    {
        (_host, _view, _requests) = (host, view, requests);
        Func<NodeId, Task<int?>> formatOf = host.HasOwnFolder ? host.FormatOf : _ => Task.FromResult<int?>(LogFormat.Known);
        Agreement = new FormatAgreement(() => AgreedFormat, OtherMembersAsync, formatOf, RecordAgreementAsync)
        {
            ClusterFormat = host.ClusterFormat,
        };
        Upgrades = new UpgradeGate(OtherMembersAsync, host.FormatOf, AppendAsync) { AgreedFormat = () => AgreedFormat };
        var formats = new FormatAdmission(Agreement, Upgrades.ExecuteAsync);
        var operations = new TxnLimit(host.Settings.Requests.MaxOperations, formats.ExecuteAsync);
        Capacity = new NodeCapacity(host.Settings, view, ReadAsync, operations.ExecuteAsync)
        {
            Disk = disk,
            HeapProblem = host.HeapProblem,
            Quota = host.QuotaBytes is { } quota ? new(host.Scope.Space!, quota, view, requests.BytesInFlight) : null,
            KeyRoom = new(host.Settings.Keys.QuotaBytes, host.Snapshots.Stores is null ? Settings.HeapLimit.Bytes : null),
        };
    }

    public NodeCapacity Capacity { get; }

    public FormatAgreement Agreement { get; }

    public UpgradeGate Upgrades { get; }

    public IEnumerable<NodeId> OtherMembers =>
        _view.Member.Configuration.Members.Select(member => member.Name).Where(name => name != _host.Settings.Name);

    public int AgreedFormat => _view.Counts?.AgreedFormat ?? 0;

    /// <summary>Refuses an oversized command before decoding takes memory for it.</summary>
    public bool TryParse(
        ReadOnlyMemory<byte> bytes, [NotNullWhen(true)] out ParsedCommand? command, [NotNullWhen(false)] out Answer? refusal)
    {
        if (bytes.Length > _host.Settings.Requests.MaxBytes)
        {
            (command, refusal) = (null, Failures.TooLarge(bytes.Length, _host.Settings.Requests.MaxBytes));
            return false;
        }

        return ParsedCommand.TryParse(_host.Operations, bytes, out command, out refusal);
    }

    public Task<Answer> ExecuteAsync(ParsedCommand command, CancellationToken token) =>
        _host.Settings.Replica is not null && command.Has(Machine.Wire.Operation.AuthFieldNumber)
            ? Task.FromResult(Failures.Invalid($"one command cannot span spaces '{_host.Scope.Space}' and 'default', which has the users"))
            : Capacity.ExecuteAsync(command, command.FindLimits(), token);

    private Task<Answer> AppendAsync(ParsedCommand command, CancellationToken token) =>
        _requests.ExecuteAsync(command.Bytes, token, isStrict: true);

    private Task<ReadAnswer> ReadAsync(Query? query, CancellationToken token) =>
        _requests.ReadAsync(new ReadRequest(query, Consistency.Linearizable), token);

    private Task<Answer> RecordAgreementAsync(int format)
    {
        var kind = format == LogFormat.CheckedOutcomes ? LogFormat.AgreementKind : LogFormat.SecondAgreementKind;
        var agreement = LogFormat.OperationOf(kind, new Events.Wire.Nothing());
        var bytes = CommandBytes.Of(_host.System.Scheduler.Now, [agreement, .. AgreedFormat == 0 ? _host.WithAgreement() : []]);
        return _requests.ExecuteAsync(bytes, CancellationToken.None, isStrict: true);
    }

    private async Task<IEnumerable<NodeId>> OtherMembersAsync()
    {
        await ReadAsync(null, CancellationToken.None);
        return OtherMembers;
    }
}
