using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Wire;
using ActorCluster.Core.Spaces;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli.Administration;

/// <summary>The outcome of a call that each space answers for itself, but that an operator means for the whole cluster.</summary>
/// <param name="Results">By space, beginning with the default space or the named one.</param>
/// <param name="Listed">The cluster's further spaces; empty if the user may not list them.</param>
/// <param name="ExitCode">Shows a failure if a space did not answer.</param>
internal sealed record EverySpace<T>(IReadOnlyList<(string Space, T Result)> Results, IReadOnlyList<SpaceReply> Listed, int ExitCode);

/// <summary>Makes such calls. A user's default space does not narrow them.</summary>
internal static class EverySpace
{
    /// <summary>A call wakes a sleeping space, which takes an election and memory.</summary>
    private const int MaxAtOnce = 4;

    /// <summary>Calls the space that the command names, or else all. A further space that fails is reported, and stops no other.</summary>
    public static async Task<EverySpace<T>> CallAsync<T>(ClusterCalls client, Func<ClusterCalls, Task<T>> call, CancellationToken stop)
    {
        var first = client.Space ?? Space.Default;
        List<(string Space, T Result)> results = [(first, await call(client.InSpace(first)))];
        var listed = await ListAsync(client, stop);
        var exitCode = ExitCodes.Ok;
        foreach (var batch in listed.Where(_ => client.Space is null).Chunk(MaxAtOnce))
        {
            foreach (var (name, calling) in batch.Select(space => (space.Name, call(client.InSpace(space.Name)))).ToList())
            {
                try
                {
                    results.Add((name, await calling));
                }
                catch (ActorClusterException cause)
                {
                    Stdio.Error.WriteLine($"error: space {name}: {PlainText.OneLine(cause.Message)}");
                    exitCode = ExitCodes.Failed;
                }
            }
        }

        return new(results, listed, exitCode);
    }

    private static async Task<IReadOnlyList<SpaceReply>> ListAsync(ClusterCalls client, CancellationToken stop)
    {
        try
        {
            return await new SpacesClient(client).ListInDetailAsync(stop);
        }
        catch (ActorClusterException cause) when (cause.Code == ErrorCodes.PermissionDenied)
        {
            if (client.Space is null)
            {
                Stdio.Error.WriteLine("warning: only root can list the spaces, so this covers only the default space; see --space");
            }

            return [];
        }
        catch (ActorClusterException cause) when (cause.Code == ErrorCodes.NotFound)
        {
            return []; // The node runs a release without spaces.
        }
    }
}
