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

    public static string List(IEnumerable<string> items) => string.Join('\n', items.Select(item => $"- {item}"));

    public static string Code(params IEnumerable<string> names) => string.Join(", ", names.Select(name => $"`{name}`"));
}
