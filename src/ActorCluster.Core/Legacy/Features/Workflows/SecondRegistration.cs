using ActorCluster.Core.Workflows;
using ActorCluster.Core.Workflows.Dispatch;

namespace ActorCluster.Core.Legacy.Workflows;

/// <summary>Release 0.7.0 registers a worker without its hub and version until the members agree on format 7, and then again.</summary>
internal static class SecondRegistration
{
    /// <summary>Adds those fields, and takes back the leases that are not for the worker.</summary>
    public static void Apply(Dispatcher work, WorkerSlots known, Worker described)
    {
        if (described.HasOptionalFields)
        {
            work.Save(known.Worker with { Hub = described.Hub, NewestVersion = described.NewestVersion });
            var foreign = known.After(0).Where(item => !known.Matches(QueueName.Of(item))).ToList();
            foreign.ForEach(item => work.Offer(work.Late.Keep(item)));
        }
    }
}
