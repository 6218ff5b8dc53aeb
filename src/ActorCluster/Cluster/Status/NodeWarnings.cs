namespace ActorCluster;

/// <summary>Collects the warnings of a node's features for its status.</summary>
internal static class NodeWarnings
{
    private const string ErasureIsLate = "erased events are still in this node's files";

    public static NodeStatus AddTo(NodeStatus status, ClusterNode node, NodeFeatures features)
    {
        // Warnings are shown without a login, and a cause can quote data.
        var withCauses = node.Gate.ShowsCauses;
        var featureWarnings = node.QueryService.Status().Where(model => model.Problem is not null)
            .Select(model => $"read model {model.Name} stands still{(withCauses ? $": {model.Problem}" : "")}")
            .Concat(node.SagaService.Stranded.Warnings(withCauses))
            .Concat(node.SagaService.Warnings?.Current(withCauses) ?? [])
            .Concat(node.ScheduledBackups?.Problem is { } problem ? [withCauses ? problem : "the scheduled backup failed"] : [])
            .Concat(node.View.ErasureProblem is { } obstacle ? [$"{ErasureIsLate}{(withCauses ? $": {obstacle}" : "")}"] : [])
            .Concat(node.Forwarders.Warnings(withCauses))
            .Concat(features.ClassWarnings())
            .Concat(features.Warnings());
        var checkupWarnings = withCauses ? node.Checkup.Last.Warnings : node.Checkup.Last.PublicWarnings;
        return status with
        {
            Warnings =
            [
                .. status.Warnings, .. checkupWarnings, .. node.Log.Admission.Capacity.Warnings(), .. featureWarnings,
                .. node.Breakers.Warnings(withCauses), .. node.Spaces?.Warnings(withCauses) ?? [],
            ],
        };
    }
}
