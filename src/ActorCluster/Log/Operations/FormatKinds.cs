using ActorCluster.Core;
using ActorCluster.Core.Machine;
using ActorCluster.Machine;
using Proto = ActorCluster.Events.Wire;

namespace ActorCluster;

/// <summary>The members' agreement on a log format.</summary>
internal sealed class FormatKinds : IOperationSet
{
    public IEnumerable<DeclaredKind> Kinds =>
    [
        new ProtobufKind<Proto.Nothing, AgreeOnFormat>(LogFormat.AgreementKind, _ => new(LogFormat.CheckedOutcomes))
        {
            Format = LogFormat.CheckedOutcomes,
            Cost = _ => OperationCost.StoresNothing,
        },
        new ProtobufKind<Proto.Nothing, AgreeOnFormat>(LogFormat.SecondAgreementKind, _ => new(LogFormat.SafeDeployments))
        {
            Format = LogFormat.SafeDeployments,
            Cost = _ => OperationCost.StoresNothing,
        },
    ];

    public Machine.Wire.OperationResult? Encode(OperationResult result) => result switch
    {
        FormatAgreed => new(),
        _ => null,
    };
}
