using ActorCluster.Core;
using ActorCluster.Core.Audit;
using ActorCluster.Core.Formats;
using ActorCluster.Core.Machine;
using Proto = ActorCluster.Events.Wire;

namespace ActorCluster.Operations;

/// <summary>The members' agreement on a log format.</summary>
internal sealed class FormatKinds : IOperationSet
{
    public IEnumerable<DeclaredKind> Kinds => LogFormat.Recorded.Select(Agreement);

    public AuditedChange? Describe(Operation operation) => null;

    public Machine.Wire.OperationResult? Encode(OperationResult result) => result is FormatAgreed ? new() : null;

    private static ProtobufKind<Proto.Nothing, AgreeOnFormat> Agreement(int format) =>
        new(LogFormat.AgreementOn(format), _ => new(format), _ => OperationCost.StoresNothing);
}
