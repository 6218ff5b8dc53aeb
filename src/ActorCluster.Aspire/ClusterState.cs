using Aspire.Hosting.ApplicationModel;

namespace ActorCluster.Aspire;

/// <summary>Aspire tracks only processes and containers, so the state of a cluster has to be derived from its nodes.</summary>
internal static class ClusterState
{
    /// <summary>Runs until the AppHost stops.</summary>
    public static async Task FollowNodesAsync(ActorClusterResource cluster, InitializeResourceEvent start, CancellationToken cancellation)
    {
        var latest = cluster.Nodes.ToDictionary(IResource (node) => node, CustomResourceSnapshot? (_) => null);
        var isAnnounced = false;
        await foreach (var change in start.Notifications.WatchAsync(cancellation).Where(change => latest.ContainsKey(change.Resource)))
        {
            latest[change.Resource] = change.Snapshot;
            var running = latest.Values.FirstOrDefault(node => node?.State?.Text == KnownResourceStates.Running);
            if (running is not null && !isAnnounced)
            {
                isAnnounced = true;
                await start.Eventing.PublishAsync(new ConnectionStringAvailableEvent(cluster, start.Services), cancellation);
            }

            await start.Notifications.PublishUpdateAsync(cluster, snapshot => snapshot with
            {
                State = running?.State ?? StateOfIdle([.. latest.Values.Select(node => node?.State?.Text)]),
                Urls = [.. running?.Urls.Where(url => url.Name == LocalCluster.Http) ?? []],
            });
        }
    }

    private static string StateOfIdle(string?[] nodes) =>
        !nodes.All(state => KnownResourceStates.TerminalStates.Contains(state)) ? KnownResourceStates.Starting
        : nodes.Contains(KnownResourceStates.FailedToStart) ? KnownResourceStates.FailedToStart
        : KnownResourceStates.Finished;
}
