using ActorCluster.Core.Storage;
using ActorCluster.Core.Workflows.Rows;

namespace ActorCluster.Core.Legacy.Workflows;

/// <summary>What an instance keeps for good if it was started under the rules of release 0.6.0.</summary>
internal static class Format6Instances
{
    extension(Instance instance)
    {
        /// <summary>Its workers may have declared no version, and must still get its work.</summary>
        public bool EnforcesVersions => !instance.IsFromFormat6;

        /// <summary>Changed code could use a number twice, which may have left a payload without its item.</summary>
        public bool HasUniqueTaskNumbers => !instance.IsFromFormat6;

        /// <summary>Only its history has the children that it started before the upgrade.</summary>
        public bool ListsAllChildren => !instance.IsFromFormat6;

        /// <summary>Removes the row that <see cref="Format6InstanceTable"/> has written for the instance's last change.</summary>
        public void LeaveFeed(IStore store)
        {
            if (instance.Change != 0)
            {
                store.Delete(WorkflowTables.Feed, WorkflowTables.KeyOf(instance.Change));
                instance.Change = 0;
            }
        }
    }
}
