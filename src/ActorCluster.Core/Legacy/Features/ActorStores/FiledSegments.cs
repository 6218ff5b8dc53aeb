using ActorCluster.Core.Events;

namespace ActorCluster.Core.Legacy.ActorStores;

/// <summary>Releases before 0.6.0 kept the rows of persistent actors in event files, and their snapshots refer to them.</summary>
internal static class FiledSegments
{
    /// <summary>Reads "last file position length skip", and returns the segment. An index is rebuilt, so its file is not read.</summary>
    public static ReadOnlyMemory<byte> Read(ref CompactReader reader, IReadOnlyList<IEventFile> files, bool isIndex)
    {
        reader.Number();
        var place = EventCursor.ReadPlace(ref reader, files);
        var skip = (int)reader.Number();
        return isIndex ? default : place.File.Read(place.Position, place.Length)[skip..];
    }
}
