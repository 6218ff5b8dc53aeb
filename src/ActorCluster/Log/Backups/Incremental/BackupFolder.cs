using System.Globalization;
using System.Text;
using ActorCluster.Core.Raft;
using ActorCluster.ObjectStores;

namespace ActorCluster.Backups.Incremental;

/// <summary>
/// One node's scheduled backups: a manifest <c>TIME-INDEX.manifest</c> for each, and the chunks that they share. If a backup lacks spaces,
/// <c>TIME-INDEX.missing</c> lists them.
/// </summary>
internal sealed class BackupFolder(string path)
{
    private const string Suffix = ".manifest";
    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";
    private const string OwnerName = "cluster";

    private readonly FolderStore _store = new(path);

    public bool IsEmpty => !List().Any();

    /// <summary>
    /// A folder belongs to the first cluster that uses it. Another one with the same settings, such as a drill, gets a folder beside it.
    /// An earlier release has recorded no owner, but backups with later entries are not this cluster's.
    /// </summary>
    public static async Task<BackupFolder> ClaimAsync(string path, ulong clusterId, LogIndex applied, CancellationToken cancellation)
    {
        var folder = new BackupFolder(path);
        var id = Encoding.UTF8.GetBytes($"{clusterId:x16}");
        if (!File.Exists(Path.Combine(path, OwnerName)) && folder.List().OrderBy(each => each.At).LastOrDefault().Index <= applied.Value)
        {
            await folder._store.CreateAsync(OwnerName, id, cancellation);
        }

        var owner = await folder._store.GetAsync(OwnerName, cancellation);
        return id.AsSpan().SequenceEqual(owner) ? folder : new($"{path}.{clusterId:x16}");
    }

    /// <summary>Names the folders of later clusters beside a manifest's, so that an operator does not take an outdated backup.</summary>
    public static IEnumerable<string> WarningsFor(string manifest)
    {
        var own = new FileInfo(manifest).Directory!;
        var others = own.Parent?.EnumerateDirectories($"{own.Name}.*", new EnumerationOptions()) ?? [];
        return others.Select(other => $"{other.FullName} has the backups of another cluster, such as a restored one, which may be newer");
    }

    /// <summary>Ignores later backups, which a wrong clock has named.</summary>
    public DateTimeOffset? NewestUntil(DateTimeOffset now, bool withAllSpaces = false) => List()
        .Where(each => each.At <= now && (!withAllSpaces || MissingIn(each.File).Length == 0)).Max(each => (DateTimeOffset?)each.At);

    /// <summary>The spaces that the newest backup lacks.</summary>
    public string[] MissingUntil(DateTimeOffset now) =>
        [.. List().Where(each => each.At <= now).OrderByDescending(each => each.At).Take(1).SelectMany(each => MissingIn(each.File))];

    /// <summary>
    /// Writes a backup, and only then deletes the oldest ones. The last backup of a space that this one lacks is kept beyond their number.
    /// </summary>
    public async Task SaveAsync(DateTimeOffset at, int keep, Func<BackupDraft, Task<WrittenBackup>> write, CancellationToken cancellation)
    {
        var chunks = OwnerOnly.CreateFolder(Path.Combine(path, BackupManifest.ChunksPrefix));
        using var claim = new FileStream(Path.Combine(path, "backup.lock"), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        try
        {
            var draft = await BeginAsync(cancellation);
            var (ofDefault, applied, lacked) = await write(draft);
            var name = $"{at.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture)}-{applied.Value}{Suffix}";
            var file = Path.Combine(path, name);
            NoteMissing(file, [.. lacked]);
            if (!await _store.CreateAsync(name, new BackupManifest(ofDefault, draft.Spaces).Encode(), CancellationToken.None))
            {
                throw new IOException($"{file} exists already");
            }

            // A cluster that was founded empty by mistake must not push out the backups of the real one, which are further in their log.
            var older = List().Where(each => each.Index <= applied.Value && each.File != file)
                .OrderByDescending(each => each.At).Select(each => each.File).ToList();
            var lastCopies = lacked.Select(space => older.Find(each => !MissingIn(each).Contains(space))).ToList();
            foreach (var expired in older.Skip(keep - 1).Where(each => !lastCopies.Contains(each)))
            {
                DiskNames.Delete(expired);
                DiskNames.Delete(MissingListOf(expired));
            }
        }
        finally
        {
            var manifests = Directory.EnumerateFiles(path, $"*{Suffix}").Select(BackupManifest.Read);
            var used = manifests.SelectMany(manifest => manifest?.Bases ?? []).SelectMany(each => each.Chunks).Select(chunk => chunk.Name);
            foreach (var unused in chunks.GetFiles().ExceptBy(used, chunk => chunk.Name))
            {
                DiskNames.Delete(unused.FullName);
            }
        }
    }

    private async Task<BackupDraft> BeginAsync(CancellationToken cancellation)
    {
        var newest = List().OrderBy(each => each.At).LastOrDefault().File;
        var previous = newest is null ? null : BackupManifest.Read(newest);
        return new(
            await ChunkSet.ListAsync(_store, BackupManifest.ChunksPrefix, cancellation),
            (previous?.Bases ?? []).ToLookup(each => each.Scope),
            newest is null ? DateTimeOffset.UnixEpoch : File.GetLastWriteTimeUtc(newest));
    }

    private static string MissingListOf(string manifest) => Path.ChangeExtension(manifest, ".missing");

    private static string[] MissingIn(string manifest) =>
        MissingListOf(manifest) is var list && File.Exists(list) ? File.ReadAllLines(list) : [];

    private static void NoteMissing(string manifest, string[] spaces)
    {
        DiskNames.Delete(MissingListOf(manifest));
        if (spaces.Length > 0)
        {
            using var list = OwnerOnly.OpenFile(MissingListOf(manifest), FileMode.Create);
            list.Write(Encoding.UTF8.GetBytes(string.Join('\n', spaces)));
            list.FlushToDisk();
        }
    }

    private IEnumerable<(string File, DateTimeOffset At, long Index)> List()
    {
        foreach (var file in Directory.Exists(path) ? Directory.GetFiles(path, $"*{Suffix}") : [])
        {
            if (Path.GetFileNameWithoutExtension(file).Split('-') is [var time, var number] && long.TryParse(number, out var index)
                && DateTimeOffset.TryParseExact(time, TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at))
            {
                yield return (file, at, index);
            }
        }
    }
}
