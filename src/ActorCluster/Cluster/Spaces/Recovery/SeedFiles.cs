using System.Collections.Concurrent;
using ActorCluster.Admission;
using ActorCluster.Background;
using ActorCluster.Backups;
using ActorCluster.Core;
using ActorCluster.Core.Records;
using ActorCluster.Core.Spaces;
using ActorCluster.Core.StateMachine.Restoring;
using ActorCluster.Spaces.Transport;

namespace ActorCluster.Spaces.Recovery;

/// <summary>
/// This node's seeds, each in a folder under <c>seeds</c>. A folder stays while a request works on it or the plan names it. Thread-safe.
/// </summary>
internal sealed class SeedFiles(NodeId self, string nodeFolder, PlanView plans, Relay relay, DiskReserve disk)
{
    private const string FileName = "space.backup";
    private const int PieceBytes = 256 << 10;

    private readonly ConcurrentDictionary<string, bool> _drafts = [];
    private RunningTask? _tidying;

    private string NodeFolder => nodeFolder;

    private string Parent => Path.Combine(nodeFolder, "seeds");

    public void Start(BackgroundRunner runner) =>
        _tidying = runner.Add(new("the removal of restored spaces' backups", TaskRole.ServingReplica, TidyAsync));

    public void Tidy() => _tidying?.Wake();

    public Draft Begin()
    {
        var seed = new SpaceSeed(self, Random.Shared.NextInt64());
        _drafts[FolderOf(seed.Id)] = true;
        OwnerOnly.CreateFolder(FolderOf(seed.Id));
        return new(this, seed);
    }

    /// <summary>Copies a seed from its node, which may be this one.</summary>
    /// <exception cref="IOException">That node is down or has lost the seed, or this disk is full.</exception>
    public async Task FetchAsync(SpaceSeed seed, string path)
    {
        var own = Path.Combine(FolderOf(seed.Id), FileName);
        if (seed.Node == self && File.Exists(own))
        {
            HardLink.CreateOrCopy(own, path);
            return;
        }

        var part = path + ".fetching";
        try
        {
            using var call = relay.Open(seed.Node, 0, RelayProtocol.Seed);
            var request = new RecordWriter();
            request.Number(seed.Id);
            await call.SendAsync(request.Written);
            await WriteAsync(part, async write =>
            {
                while (await call.ReceiveAsync() is { } piece)
                {
                    await write(piece);
                }
            });
            DiskNames.Move(part, path);
        }
        catch (RelayException cause)
        {
            throw new IOException(
                $"{seed.Node} does not send the space's data ({cause.Message}). Start that node, or run 'space restore --replace'", cause);
        }
        finally
        {
            DiskNames.Delete(part);
        }
    }

    /// <summary>Answers <see cref="RelayProtocol.Seed"/>.</summary>
    public async Task ServeAsync(RelayCall call)
    {
        var id = new CompactReader(await call.RequireAsync()).Number();
        await using var file = File.OpenRead(Path.Combine(FolderOf(id), FileName));
        for (var piece = new byte[PieceBytes]; await file.ReadAsync(piece) is > 0 and var count; piece = new byte[PieceBytes])
        {
            await call.SendAsync(piece.AsMemory(0, count));
        }
    }

    /// <summary>Stops at the disk's reserve, which the other spaces need.</summary>
    private async Task WriteAsync(string path, Func<Func<ReadOnlyMemory<byte>, Task>, Task> produce)
    {
        await using var file = OwnerOnly.OpenFile(path, FileMode.Create);
        await produce(bytes =>
        {
            disk.Count(bytes.Length);
            return disk.ProblemOf(Limits.Storage) is { } problem
                ? throw new NoRoomException(problem)
                : file.WriteAsync(bytes).AsTask();
        });
        await BlockingThreads.RunAsync(() =>
        {
            file.FlushToDisk();
            return Task.CompletedTask;
        });
    }

    private string FolderOf(long id) => Path.Combine(Parent, $"{id:x16}");

    /// <summary>Lists the folders before it reads the plan, so a folder that the plan lacks is not about to enter it.</summary>
    private async Task<NextRun> TidyAsync(CancellationToken cancellation)
    {
        if (Directory.Exists(Parent) && Directory.GetDirectories(Parent).Except(_drafts.Keys).ToList() is [_, ..] folders)
        {
            var plan = await plans.ReadAsync(Consistency.Linearizable, cancellation);
            var needed = plan.Spaces.Select(space => space.Seed).OfType<SpaceSeed>().Select(seed => FolderOf(seed.Id));
            foreach (var folder in folders.Except(needed))
            {
                DiskNames.DeleteFolder(folder);
            }
        }

        return NextRun.WhenWoken;
    }

    /// <summary>The disk has reached its reserve.</summary>
    public sealed class NoRoomException(string message) : IOException(message);

    /// <summary>A seed that the plan does not name yet. It is made in steps, each of which may read the result of the last one.</summary>
    public sealed class Draft(SeedFiles files, SpaceSeed seed) : IDisposable
    {
        public SpaceSeed Seed => seed;

        public string Folder => files.FolderOf(seed.Id);

        public string FilePath => Path.Combine(Folder, FileName);

        public async Task ReplaceAsync(Func<Func<ReadOnlyMemory<byte>, Task>, Task> produce)
        {
            await files.WriteAsync(FilePath + BackupFile.PartSuffix, produce);
            DiskNames.Move(FilePath + BackupFile.PartSuffix, FilePath, overwrite: true);
        }

        /// <summary>Checks the file, turns it into a <see cref="RestoredState"/>, and makes it survive a power cut.</summary>
        /// <exception cref="FormatException">It is damaged.</exception>
        /// <returns>The time of its last write, which is null if it records none, and its log format.</returns>
        public async Task<(DateTimeOffset? LastWrite, int Format)> CompleteAsync()
        {
            var source = RestoreSource.Of(new BackupFile(FilePath));
            var format = source.ReadFormat();
            await ReplaceAsync(write => BackupWriter.WriteAsync(RestoredState.Of(source.Blocks, pausesCluster: false), write));
            DiskFlush.FlushFolder(Folder);
            DiskFlush.FlushFolder(files.Parent);
            DiskFlush.FlushFolder(files.NodeFolder);
            return (source.LastWrite, format);
        }

        public void Dispose()
        {
            files._drafts.TryRemove(Folder, out _);
            files.Tidy();
        }
    }
}
