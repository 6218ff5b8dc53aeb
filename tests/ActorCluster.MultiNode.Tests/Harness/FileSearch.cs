using System.Text;

namespace ActorCluster.MultiNode.Tests;

/// <summary>
/// Finds a text in files, also inside the compressed blocks of RocksDB, and also in rows that were deleted. It knows no file's layout: it
/// tries to decompress an LZ4 block at every position.
/// </summary>
internal static class FileSearch
{
    private const int MaxBlockBytes = 1 << 20;
    private const int MinMatchBytes = 4;

    public static List<string> With(string text, params IEnumerable<string> folders)
    {
        var wanted = Encoding.UTF8.GetBytes(text);
        return [.. folders.SelectMany(FilesIn).Where(file => Has(ContentOf(file), wanted))];
    }

    public static bool HasPlainly(string file, string text) => ContentOf(file).AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0;

    private static string[] FilesIn(string folder) => Directory.GetFiles(folder, "*", SearchOption.AllDirectories);

    /// <summary>An empty file may be a lock, and a running node may delete any file.</summary>
    private static byte[] ContentOf(string file)
    {
        try
        {
            if (new FileInfo(file).Length == 0)
            {
                return [];
            }

            using var content = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            using var copy = new MemoryStream();
            content.CopyTo(copy);
            return copy.ToArray();
        }
        catch (FileNotFoundException)
        {
            return [];
        }
    }

    private static bool Has(ReadOnlySpan<byte> content, byte[] wanted)
    {
        var block = new byte[MaxBlockBytes];
        var isFound = content.IndexOf(wanted) >= 0;
        for (content = content.TrimEnd((byte)0); !isFound && !content.IsEmpty; content = content[1..])
        {
            isFound = block.AsSpan(0, Decompress(content, block)).IndexOf(wanted) >= 0;
        }

        return isFound;
    }

    /// <returns>How many bytes it has made before the input ended or became invalid.</returns>
    private static int Decompress(ReadOnlySpan<byte> input, byte[] output)
    {
        var written = 0;
        for (var at = 0; at < input.Length;)
        {
            var token = input[at++];
            var literals = LengthOf(token >> 4, input, ref at);
            if (at + literals + 2 > input.Length || written + literals > output.Length)
            {
                break;
            }

            input.Slice(at, literals).CopyTo(output.AsSpan(written));
            written += literals;
            at += literals + 2;
            var distance = input[at - 2] | (input[at - 1] << 8);
            var end = written + MinMatchBytes + LengthOf(token & 15, input, ref at);
            if (distance == 0 || distance > written || end > output.Length)
            {
                break;
            }

            for (; written < end; written++)
            {
                output[written] = output[written - distance];
            }
        }

        return written;
    }

    private static int LengthOf(int nibble, ReadOnlySpan<byte> input, ref int at)
    {
        var length = nibble;
        for (var continues = nibble == 15; continues && at < input.Length; at++)
        {
            length += input[at];
            continues = input[at] == byte.MaxValue;
        }

        return length;
    }
}
