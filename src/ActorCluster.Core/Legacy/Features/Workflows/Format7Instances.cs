using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Legacy.Workflows;

/// <summary>What an instance keeps for good if it was started under the rules of release 0.7.0 or earlier.</summary>
internal static class Format7Instances
{
    extension(Instance instance)
    {
        /// <summary>A start without a version stays without one, and activities need a worker with their version.</summary>
        public bool FollowsWorkersVersions => !instance.IsFromFormat7;

        /// <summary>Its code expects a cancellation as the failure of an activity.</summary>
        public bool GetsCancelNotice => !instance.IsFromFormat7;

        /// <summary>Its tags set no key or priority, and no limit counts it. The limits of its activities apply.</summary>
        public bool HasFlowControl => !instance.IsFromFormat7;

        /// <summary>A commit that new code has added after its last step runs.</summary>
        public bool ChecksCommits => !instance.IsFromFormat7;
    }
}
