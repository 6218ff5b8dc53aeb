using System.Threading.Channels;
using ActorCluster.Backups;
using ActorCluster.Core.Machine;
using ActorCluster.Core.Spaces;
using ActorCluster.Hosting;
using ActorCluster.Offline;
using ActorCluster.Settings;
using ActorCluster.Spaces.Replicas;
using ActorCluster.Store;

namespace ActorCluster.Server.Cli.Administration;

/// <summary>Reads the content of a salvaged backup from the folders of stopped nodes and of single replicas.</summary>
/// <param name="folders">A space is taken from a replica's folder among these, or else from the first node that holds it.</param>
/// <param name="stores">Holds the states' stores; null for memory.</param>
/// <param name="onLoss">Told of a space that is missing or outdated. It can throw.</param>
internal sealed class SalvagedSpaces(IReadOnlyList<string> folders, StoreFolder? stores, Action<string> onLoss)
{
    private readonly string[] _nodes = [.. folders.Where(folder => ReplicaFolder.At(folder) is null)];
    private readonly ReplicaFolder[] _replicas = [.. folders.Select(ReplicaFolder.At).OfType<ReplicaFolder>()];

    /// <summary>The first node's default space with the cluster's other spaces, or the one space of a replica.</summary>
    /// <exception cref="FormatException">A folder cannot be read, or would not be used.</exception>
    public (ReplicatedState State, IAsyncEnumerable<SideRecord> Side) Read()
    {
        if (_nodes is [])
        {
            return _replicas is [var only]
                ? (StateOf(only), new[] { SideRecord.OfSingleSpace(only.SpaceName) }.ToAsyncEnumerable())
                : throw new FormatException("salvage each replica by itself, or add a --from with a node's own folder");
        }

        var state = SalvagedState.Read(FeatureList.Operations, _nodes[0], stores, onLoss);
        var spaces = SpaceTable.Plan(state.Context.Store).Spaces.Where(space => space.Layout.HasData).ToList();
        var used = spaces.Select(NamedFolderOf);
        return _replicas.FirstOrDefault(replica => !used.Contains(replica)) is { } unused
            ? throw new FormatException($"{unused.Path} belongs to no space of {_nodes[0]}, or to one that another --from has")
            : (state, RecordsAsync(spaces));
    }

    private async IAsyncEnumerable<SideRecord> RecordsAsync(List<Space> spaces)
    {
        foreach (var space in spaces)
        {
            var held =
                from node in _nodes
                from replica in space.Layout.Leaving.Concat(space.Layout.Replicas)
                select ReplicaFolder.Of(node, space, replica);
            if ((NamedFolderOf(space) ?? held.FirstOrDefault(folder => folder.Exists)) is not { } found)
            {
                onLoss($"space '{space.Name}' is on {string.Join(", ", space.Layout.All.Select(each => each.Node))}: add a --from for it");
                continue;
            }

            var own = StateOf(found);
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

    private ReplicaFolder? NamedFolderOf(Space space) => _replicas.FirstOrDefault(replica => replica.Group == space.Layout.Group);

    private ReplicatedState StateOf(ReplicaFolder replica)
    {
        if (!replica.Exists)
        {
            throw new FormatException($"there is no folder {replica.Path}");
        }

        if (replica.HasJournal)
        {
            return SalvagedState.Read(FeatureList.Operations, replica.Path, stores, onLoss);
        }

        return OfflineDataDirectory.IsInUse(replica.NodeFolder) is true
            ? throw new FormatException($"{replica.NodeFolder} is in use: stop its node first")
            : SalvagedState.Read(FeatureList.Operations, replica.Path, stores, onLoss, new(replica.PersistenceId, replica.NodeFolder));
    }
}
