using System.Threading.Channels;
using ActorCluster.Backups;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Spaces;
using ActorCluster.Spaces;
using ActorCluster.Storage;

namespace ActorCluster.Server.Cli;

/// <summary>Reads the spaces for a salvaged backup from stopped nodes' folders.</summary>
internal static class SalvagedSpaces
{
    /// <param name="state">The default log's state, which has the plan.</param>
    /// <param name="nodeFolders">Each space is taken from the first of these that holds it.</param>
    /// <param name="stores">Holds the states' stores; null for memory.</param>
    /// <param name="onLoss">Told of a space that is missing or outdated. It can throw.</param>
    public static async IAsyncEnumerable<SideRecord> ReadAsync(
        ReplicatedState state, IReadOnlyList<string> nodeFolders, StoreFolder? stores, Action<string> onLoss)
    {
        foreach (var space in SpaceTable.Plan(state.Context.Store).Spaces.Where(space => space.Layout.HasData))
        {
            var held =
                from node in nodeFolders
                from replica in space.Layout.Leaving.Concat(space.Layout.Replicas)
                let folder = ReplicaFolder.Of(node, space, replica)
                where folder.Exists
                select (Node: node, Folder: folder);
            if (held.FirstOrDefault() is not ({ } nodeFolder, { } found))
            {
                onLoss($"space '{space.Name}' is on {string.Join(", ", space.Layout.All.Select(each => each.Node))}: add a --from for it");
                continue;
            }

            var own = SalvagedState.Read(found.Path, stores, onLoss, new(found.PersistenceId, nodeFolder));
            using var store = own.Context.Store as IDisposable;
            var pieces = Channel.CreateBounded<byte[]>(1);
            _ = BackupWriter.WriteAsync(own, bytes => pieces.Writer.WriteAsync(bytes.ToArray()).AsTask())
                .ContinueWith(written => pieces.Writer.Complete(written.Exception?.GetBaseException()), TaskScheduler.Default);
            await foreach (var piece in pieces.Reader.ReadAllAsync())
            {
                yield return new(SideKind.Space, space.Name, space.Id, piece);
            }
        }
    }
}
