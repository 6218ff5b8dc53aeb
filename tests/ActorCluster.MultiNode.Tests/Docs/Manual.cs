namespace ActorCluster.MultiNode.Tests.Docs;

/// <summary>Finds the manual and writes its Markdown.</summary>
internal static class Manual
{
    public static string PathOf(string page)
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(folder.FullName, "ActorCluster.sln")))
        {
            folder = folder.Parent ?? throw new DirectoryNotFoundException("These tests must run inside the repository.");
        }

        return Path.GetFullPath(Path.Combine(folder.FullName, "src", "docs", page));
    }

    /// <summary>Returns an empty string if there are no rows.</summary>
    public static string Table(string[] headings, IEnumerable<string[]> rows) => string.Join('\n', rows.Select(Row)) is { Length: > 0 } body
        ? $"{Row(headings)}\n|{string.Concat(headings.Select(_ => "---|"))}\n{body}"
        : "";

    public static string Code(params IEnumerable<string> names) => string.Join(", ", names.Select(name => $"`{name}`"));

    private static string Row(string[] cells) =>
        $"| {string.Join(" | ", cells.Select(cell => cell.ReplaceLineEndings(" ").Replace("|", "\\|")))} |";
}
