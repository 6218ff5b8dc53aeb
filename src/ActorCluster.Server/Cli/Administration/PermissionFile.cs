using ActorCluster.Client.Administration;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli.Administration;

/// <summary>What a service prints: on each line an access, a key, and perhaps <c>--prefix</c>. '#' begins a comment.</summary>
internal static class PermissionFile
{
    private const string Prefix = " --prefix";

    /// <param name="file">"-" is standard input.</param>
    /// <exception cref="FormatException">A line is no permission, or there is none.</exception>
    public static List<RolePermission> Read(string file)
    {
        var lines = TextInput.ReadAll(file == "-" ? Stdio.OpenInput() : File.OpenRead(file)).Split('\n', StringSplitOptions.TrimEntries);
        List<RolePermission> permissions = [.. lines.Where(line => line is not ("" or ['#', ..])).Select(Parse)];
        return permissions.Count > 0 ? permissions : throw new FormatException($"{(file == "-" ? "the input" : file)} has no permission");
    }

    private static RolePermission Parse(string line)
    {
        var isPrefix = line.EndsWith(Prefix, StringComparison.Ordinal);
        var words = (isPrefix ? line[..^Prefix.Length] : line).Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (words is not ["read" or "write" or "readwrite", var key])
        {
            throw new FormatException($"'{PlainText.OneLine(line)}' is no permission, such as 'readwrite +workflows/ --prefix'");
        }

        var access = Enum.Parse<PermittedAccess>(words[0], ignoreCase: true);
        return isPrefix ? RolePermission.ForPrefix(access, key) : new(access, key);
    }
}
