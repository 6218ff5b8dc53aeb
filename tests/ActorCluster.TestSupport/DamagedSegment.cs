using System.Text;
using Xunit;

namespace ActorCluster.TestSupport;

/// <summary>Damages the segment files in a folder, at the first place that has a string.</summary>
public static class DamagedSegment
{
    public static void FlipABit(string folder, string text) => Change(folder, text, file =>
    {
        var octet = file.ReadByte();
        file.Position--;
        file.WriteByte((byte)(octet ^ 1));
    });

    public static void Truncate(string folder, string text) => Change(folder, text, file => file.SetLength(file.Position));

    public static bool Has(string folder, string text) => PlacesOf(folder, text).Any();

    private static IEnumerable<(string Path, int Position)> PlacesOf(string folder, string text) =>
        from path in Directory.GetFiles(folder).Order(StringComparer.Ordinal)
        let position = LiveFile.ReadAllBytes(path).AsSpan().IndexOf(Encoding.UTF8.GetBytes(text))
        where position >= 0
        select (path, position);

    private static void Change(string folder, string text, Action<FileStream> change)
    {
        var (path, position) = Assert.Single(PlacesOf(folder, text).Take(1));
        using var file = LiveFile.Open(path);
        file.Position = position;
        change(file);
    }
}
