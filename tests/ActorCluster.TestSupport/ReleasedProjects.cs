namespace ActorCluster.TestSupport;

/// <summary>Edits the build files in a copy of the last release, which was written for an earlier .NET.</summary>
public static class ReleasedProjects
{
    /// <summary>Lets today's SDK build the release. Its libraries keep their framework.</summary>
    public static void AllowTodaysSdk(string root) => File.Delete(Path.Combine(root, "global.json"));

    /// <summary>Makes programs run on today's .NET. They keep their packages.</summary>
    public static void Retarget(string folder) => Replace(folder, ("<TargetFramework>net10.0<", "<TargetFramework>net11.0<"));

    /// <summary>Takes the versions that the changelog names.</summary>
    public static void UpdatePackages(string folder) => Replace(
        folder,
        ("Version=\"10.0.15\"", "Version=\"11.0.1\""),
        ("PostgreSQL\" Version=\"10.0.3\"", "PostgreSQL\" Version=\"11.0.0\""),
        ("Aspire.AppHost.Sdk/13.6.5", "Aspire.AppHost.Sdk/17.0.0"));

    private static void Replace(string folder, params (string Before, string After)[] edits)
    {
        var files = Directory.GetFiles(folder, "*.*", SearchOption.AllDirectories);
        foreach (var file in files.Where(file => Path.GetExtension(file) is ".csproj" or ".props"))
        {
            File.WriteAllText(file, edits.Aggregate(File.ReadAllText(file), (text, edit) => text.Replace(edit.Before, edit.After)));
        }
    }
}
