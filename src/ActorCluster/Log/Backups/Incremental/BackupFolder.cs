using System.Globalization;
using System.Text;
using ActorCluster.Core.Raft;

namespace ActorCluster.Backups.Incremental;

/// <summary>
/// One node's scheduled backups: a manifest <c>TIME-INDEX.manifest</c> for each, and the chunks that they share. If a backup lacks spaces,
/// <c>TIME-INDEX.missing</c> lists them.
/// </summary>
internal sealed class BackupFolder(string path)
{
    private const string Suffix = ".manifest";
    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";

    private readonly ChunkStore _chunks = new(path);

    public bool IsEmpty => !List().Any();

    /// <summary>Ignores later backups, which a wrong clock has named.</summary>
    public DateTimeOffset? NewestUntil(DateTimeOffset now, bool withAllSpaces = false) => List()
        .Where(each => each.At <= now && (!withAllSpaces || MissingIn(each.File).Length == 0)).Max(each => (DateTimeOffset?)each.At);

    /// <summary>The spaces that the newest backup lacks.</summary>
    public string[] MissingUntil(DateTimeOffset now) =>
        [.. List().Where(each => each.At <= now).OrderByDescending(each => each.At).Take(1).SelectMany(each => MissingIn(each.File))];

    /// <summary>
    /// Writes a backup, and only then deletes the oldest ones. The last backup of a space that this one lacks is kept beyond their number.
    /// <paramref name="missing"/> is read after <paramref name="produce"/> has ended.
    /// </summary>
    public async Task SaveAsync(
        DateTimeOffset at, LogIndex applied, int keep, Func<Func<ReadOnlyMemory<byte>, Task>, Task> produce,
        IEnumerable<string>? missing = null)
    {
        OwnerOnly.CreateFolder(_chunks.Folder);
        using var claim = new FileStream(Path.Combine(path, "backup.lock"), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        try
        {
            var manifest = new BackupManifest();
            var chunker = new Chunker(chunk => manifest.Chunks.Add(_chunks.Add(chunk)));
            await produce(piece =>
            {
                chunker.Append(manifest.Add(piece.Span));
                return Task.CompletedTask;
            });
            chunker.EndChunk();
            DiskFlush.FlushFolder(_chunks.Folder);
            var file = Path.Combine(path, $"{at.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture)}-{applied.Value}{Suffix}");
            string[] lacked = [.. missing ?? []];
            NoteMissing(file, lacked);
            manifest.Write(file);
            DiskFlush.FlushFolder(path);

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
            _chunks.DeleteExcept([.. manifests.SelectMany(manifest => manifest?.Chunks ?? [])]);
        }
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
