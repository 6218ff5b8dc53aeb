using ActorCluster.Core.Workflows;

namespace ActorCluster.Core.Legacy.Workflows;

/// <summary>The workflow rules of release 0.8.0.</summary>
internal class Format8Workflows : WorkflowRuleFactory
{
}
