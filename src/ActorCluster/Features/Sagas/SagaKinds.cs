using ActorCluster.Access;
using ActorCluster.Core;
using ActorCluster.Core.Audit;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Sagas;
using static ActorCluster.Access.NamedPermissions;
using static ActorCluster.Operations.OperationCost;
using Proto = ActorCluster.Sagas.Wire;

namespace ActorCluster.Sagas;

/// <summary>Sagas. The costs are those of clients' commands: a running saga's own steps use <see cref="IReplica.ContinueAsync"/>.</summary>
internal sealed class SagaKinds : IOperationSet
{
    public IEnumerable<DeclaredKind> Kinds =>
    [
        new ProtobufKind<Proto.StartSaga, StartSaga>(LogKind.StartSaga, SagasTranslation.ToCore, CostOf)
        {
            Permission = CheckStartAsync,
        },
        new ProtobufKind<Proto.StartWithBaseline, StartSaga>(LogKind.StartSagaWithBaseline, SagasTranslation.ToCore, CostOf),
        new ProtobufKind<Proto.AdvanceSaga, AdvanceSaga>(
            LogKind.AdvanceSaga,
            wire => SagasTranslation.ToCore(wire) ?? throw new FormatException("a saga's step without an outcome"),
            _ => SteersWork with { Throttling = Throttling.ExemptsCommand })
        {
            UnknownValue = advance =>
                advance.Outcome is StepOutcome.Waiting wait && !Enum.IsDefined(wait.For) ? $"Waiting.kind has no value {wait.For}" : null,
        },
        new ProtobufKind<Proto.AdvanceSaga, AdvanceSaga>(LogKind.OvertakenSagaStep, SagaCommands.ReadOvertaken, _ => SteersWork),
        new ProtobufKind<Proto.SignalSaga, SignalSaga>(
            LogKind.SignalSaga, wire => new(wire.Id, wire.Name, wire.Data.Memory), _ => ContinuesWork),
        new ProtobufKind<Proto.DeleteSaga, DeleteSaga>(LogKind.DeleteSaga, wire => new(wire.Id, wire.EndedBeforeUnixMs), _ => FreesSpace),
    ];

    public AuditedChange? Describe(Operation operation) => operation switch
    {
        AdvanceSaga advance => new("saga.advance", advance.Id),
        DeleteSaga delete => new("saga.delete", delete.Id),
        _ => null,
    };

    public Machine.Wire.OperationResult? Encode(OperationResult result) => result switch
    {
        SagaStarted started => new() { SagaStarted = SagasTranslation.ToWire(started) },
        SagaAdvanced advanced => new() { SagaAdvanced = SagasTranslation.ToWire(advanced) },
        _ => null,
    };

    private static OperationCost CostOf(StartSaga start) => Data with { Saga = start.Id };

    /// <summary>Steps act in the cluster's name, so only root may supply them.</summary>
    private static ValueTask CheckStartAsync(Caller caller, Proto.StartSaga start)
    {
        caller.RequireRoot(unless: start is { DefinitionJson.IsEmpty: true, Steps.Count: 0 });
        return CheckWriteAsync(caller, SagasOf(start.Definition));
    }
}
