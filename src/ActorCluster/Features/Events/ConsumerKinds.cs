using ActorCluster.Core.Events;
using ActorCluster.Machine;

namespace ActorCluster.Events;

/// <summary>The kinds of operation that <see cref="LogFormat.SafeDeployments"/> adds for consumers.</summary>
internal static class ConsumerKinds
{
    public const int RequireDelivery = 1720;
    public const int DeclareInterest = 1721;

    /// <summary>A receive that a full heap does not refuse. It hands out unsettled events, and opens more only if there are few.</summary>
    public const int FrugalReceive = 1740;

    /// <summary>The operations that tie a command to one delivery, and acknowledge its event.</summary>
    public static Machine.Wire.Operation[] Acknowledging(RequireDelivery delivery) =>
    [
        LogFormat.OperationOf(RequireDelivery, ChangeCoding.Encode(delivery).Span),
        TopicChangeTranslation.OperationOf(delivery.Acknowledgement),
    ];
}
