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
        Agreement(LogFormat.AgreementKind, LogFormat.CheckedOutcomes),
        Agreement(LogFormat.SecondAgreementKind, LogFormat.SafeDeployments),
    ];

    public Machine.Wire.OperationResult? Encode(OperationResult result) => result is FormatAgreed ? new() : null;

    private static ProtobufKind<Proto.Nothing, AgreeOnFormat> Agreement(int kind, int format) =>
        new(kind, format, _ => new(format), _ => OperationCost.StoresNothing);
}
