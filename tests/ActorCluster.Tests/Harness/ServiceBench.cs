using System.Diagnostics.CodeAnalysis;
using ActorCluster.Access;
using ActorCluster.Audit;
using ActorCluster.Core;
using ActorCluster.Core.Formats;
using ActorCluster.Grpc;
using ActorCluster.Hosting;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;
using ActorCluster.Replication.Requests;
using ActorCluster.Routing;
using ActorCluster.Settings;
using ActorCluster.StateMachine;
using Akka.Actor;

namespace ActorCluster.Tests.Harness;

/// <summary>The parts that a declaration hands to its services, without a node. The real rules apply each command at once.</summary>
internal sealed class ServiceBench : IClientCommands
{
    private readonly FakeReplica _state;
    private readonly RequestTarget _target;

    public ServiceBench(ActorSystem system)
    {
        _state = new FakeReplica(system);
        Settings = Replication.Given.Settings(Name);
        View = new NodeView(Name);
        Group = new ReplicaGroup(View, Settings);
        var logins = new Logins(new Passwords(Settings.Auth.BcryptCost), new Tokens(Settings.Auth.TokenTtl, TimeProvider.System));
        var trail = new AuditTrail(Name, "default", Settings.Audit, TimeProvider.System, system.Log);
        var audit = new RequestAudit(trail, new(trail, View.Auth, TimeProvider.System), _ => Task.CompletedTask);
        Gate = new AccessGate(new NodeUsers(this, View, Task.CompletedTask), View, this, FeatureList.Operations, logins) { Audit = audit };
        var throttle = new InFlightRequests(Settings, View, system.Scheduler).Throttle;
        var uploads = new Uploads(new(Settings.Memory.TransferBytes, TimeProvider.System), throttle, TimeProvider.System);
        var served = new ServedReplica(
            Gate, View, LogScope.Of(system), new NodeMetrics(Name, null, () => []), uploads, Settings.Requests.MaxBytes,
            _ => throw new InvalidOperationException("a service has asked for the replica"));
        _target = new RequestTarget(served, CancellationToken.None);
        var agreement = WireOperations.Of(LogFormat.AgreementOn(LogFormat.Known), new ActorCluster.Events.Wire.Nothing());
        _state.ExecuteAsync(CommandBytes.Of(agreement), CancellationToken.None).Result.EnsureSuccess();
        _state.Applied += state =>
        {
            View.KeyFeed.Publish(state.Keys.Recent);
            Applied?.Invoke();
        };
    }

    /// <summary>Raised after each command.</summary>
    public event Action? Applied;

    public NodeId Name => _state.Name;

    public NodeSettings Settings { get; }

    public NodeView View { get; }

    public ReplicaGroup Group { get; }

    public AccessGate Gate { get; }

    public MemoryBudget Memory { get; } = new(64 << 20, TimeProvider.System);

    public ResponseHeaders Headers => new(Group, View);

    public BenchCall Call() => new(_target);

    public bool TryParse(
        ReadOnlyMemory<byte> bytes, [NotNullWhen(true)] out ParsedCommand? command, [NotNullWhen(false)] out Answer? refusal) =>
        ParsedCommand.TryParse(FeatureList.Operations, bytes, out command, out refusal);

    public Task<Answer> ExecuteAsync(ParsedCommand parsed, CancellationToken cancellationToken) =>
        ExecuteAsync(parsed.Bytes, cancellationToken);

    public Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken) =>
        _state.ExecuteAsync(command, cancellationToken);

    public Task<ReadAnswer> ReadAsync(Query query, ReadDemand level, CancellationToken cancellationToken) =>
        _state.ReadAsync(query, level, cancellationToken);
}
