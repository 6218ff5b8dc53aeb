using System.Globalization;
using System.Text.RegularExpressions;

namespace ActorCluster.EntityFrameworkCore.Tables.LocalFiles;

/// <summary>
/// Names a file of local tables, such as <c>OrderDb.3F09A1C47B22D680.2.db</c>. A new file gets a new name, so the old one can stay while
/// that fills, and no crash can mix the write-ahead log of one with the other.
/// </summary>
/// <param name="Folder">The instance's folder.</param>
/// <param name="Context">The name of the application's context.</param>
/// <param name="Fingerprint">Names the model and the projections' versions, in 16 hexadecimal digits.</param>
/// <param name="Number">Rises with each new file of the context.</param>
internal sealed partial record LocalFileName(string Folder, string Context, string Fingerprint, int Number)
{
    public const int FingerprintLength = 16;

    private const string LogSuffix = "-wal";

    public string Path => System.IO.Path.Combine(Folder, $"{Context}.{Fingerprint}.{Number}.db");

    [GeneratedRegex(@"^(?<context>[^.]+)\.(?<fingerprint>[0-9A-F]{16})\.(?<number>[1-9][0-9]{0,8})\.db$")]
    private static partial Regex Pattern { get; }

    /// <returns>Null for any other file, which the product then leaves alone.</returns>
    public static LocalFileName? Parse(string path)
    {
        var match = Pattern.Match(System.IO.Path.GetFileName(path));
        if (!match.Success)
        {
            return null;
        }

        var number = int.Parse(match.Groups["number"].Value, CultureInfo.InvariantCulture);
        return new(System.IO.Path.GetDirectoryName(path)!, match.Groups["context"].Value, match.Groups["fingerprint"].Value, number);
    }

    /// <summary>As <see cref="Parse"/>, but it also takes the path of a file's write-ahead log.</summary>
    public static LocalFileName? ParseAnyPart(string path) =>
        Parse(path.EndsWith(LogSuffix, StringComparison.Ordinal) ? path[..^LogSuffix.Length] : path);

    /// <summary>The database's own file goes last, so that the next start finds it if this is interrupted.</summary>
    public void Delete()
    {
        foreach (var suffix in (string[])[LogSuffix, "-shm", "-journal", ""])
        {
            File.Delete(Path + suffix);
        }
    }
}
