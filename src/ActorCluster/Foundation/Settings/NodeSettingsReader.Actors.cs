using ActorCluster.Core.ActorStores;

namespace ActorCluster.Settings;

/// <content>The section <c>actors</c>.</content>
internal static partial class NodeSettingsReader
{
    private static ActorLimits ReadActors(SettingsReader reader)
    {
        var limits = new ActorLimits(reader.Size("quota-bytes", 0, 1L << 50), reader.Size("max-bytes-per-id", 0, 1L << 50));
        reader.RefuseUnknown();
        return limits;
    }
}
