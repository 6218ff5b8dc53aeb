using ActorCluster.Core.Events;
using ActorCluster.Core.Records;

namespace ActorCluster.Snapshots;

/// <summary>
/// Finds the linked segments that an erasure must rewrite. Between its live batches a segment has other log entries: small, delayed,
/// repeated and refused publishes, and batches that were removed. Each entry with events has its topic's name, so the search reads only
/// those parts and looks for the name. A chance match costs a rewrite.
/// </summary>
internal static class SegmentSearch
{
    /// <param name="folder">The snapshots' folder.</param>
    /// <param name="chunks">Of all topics.</param>
    /// <param name="topics">Null: any topic.</param>
    public static List<IEventFile> Mentioning(ISnapshotFolder folder, IEnumerable<EventChunk> chunks, IEnumerable<string>? topics)
    {
        var names = topics?.Select(Encoded).ToList();
        var buffer = new byte[64 << 10];
        return
        [
            .. from place in chunks.Select(chunk => chunk.Place.GetValueOrDefault())
               where place.Checksum is not null
               group (place.Position, place.Length) by (EventFile)place.File into live
               where names is null || Mentions(folder, live.Key, live.Order(), names, buffer)
               select live.Key,
        ];
    }

    /// <summary>Protobuf and the hand-coded operations both put a varint of the length first.</summary>
    private static byte[] Encoded(string topic)
    {
        var writer = new RecordWriter();
        writer.Text(topic);
        return writer.Written.ToArray();
    }

    private static bool Mentions(
        ISnapshotFolder folder, EventFile file, IEnumerable<(long Position, int Length)> live, List<byte[]> names, byte[] buffer)
    {
        try
        {
            using var content = folder.Open(file.Name);
            var step = buffer.Length - names.Max(name => name.Length);
            var from = 0L;
            foreach (var (position, length) in live.Append((file.Length, 0)))
            {
                for (; from < position; from += step)
                {
                    var count = (int)Math.Min(buffer.Length, position - from);
                    content.Position = from;
                    content.ReadExactly(buffer, 0, count);
                    if (names.Exists(name => buffer.AsSpan(0, count).IndexOf(name) >= 0))
                    {
                        return true;
                    }
                }

                from = position + length;
            }

            return false;
        }
        catch (FileNotFoundException)
        {
            // A snapshot has replaced the file since its chunks were listed.
            return false;
        }
    }
}
