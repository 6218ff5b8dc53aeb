using System.Globalization;
using ActorCluster.Core.Raft;

namespace ActorCluster.Backups.Incremental;

/// <summary>One node's scheduled backups: a manifest <c>TIME-INDEX.manifest</c> for each, and the chunks that they share.</summary>
internal sealed class BackupFolder(string path)
{
    private const string Suffix = ".manifest";
    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";

    private readonly ChunkStore _chunks = new(path);

    public bool IsEmpty => !List().Any();

    /// <summary>Ignores later backups, which a wrong clock has named.</summary>
    public DateTimeOffset? NewestUntil(DateTimeOffset now) => List().Where(each => each.At <= now).Max(each => (DateTimeOffset?)each.At);

    /// <summary>Writes a backup, and only then deletes the oldest ones.</summary>
    public async Task SaveAsync(DateTimeOffset at, LogIndex applied, int keep, Func<Func<ReadOnlyMemory<byte>, Task>, Task> produce)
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
            manifest.Write(file);
            DiskFlush.FlushFolder(path);

            // A cluster that was founded empty by mistake must not push out the backups of the real one, which are further in their log.
            var older = List().Where(each => each.Index <= applied.Value && each.File != file);
            foreach (var expired in older.OrderByDescending(each => each.At).Skip(keep - 1))
            {
                File.Delete(expired.File);
            }
        }
        finally
        {
            var manifests = Directory.EnumerateFiles(path, $"*{Suffix}").Select(BackupManifest.Read);
            _chunks.DeleteExcept([.. manifests.SelectMany(manifest => manifest?.Chunks ?? [])]);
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
