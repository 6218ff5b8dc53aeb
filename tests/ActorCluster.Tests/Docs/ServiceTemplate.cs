using ActorCluster.Core.Tests.Architecture;

namespace ActorCluster.Tests.Docs;

/// <summary>The files that <c>dotnet new actorcluster</c> creates.</summary>
internal static class ServiceTemplate
{
    public const string Command = "dotnet new actorcluster";
    public const string Folder = "src/examples/Template";

    /// <summary>The project that builds the template's service from the checkout.</summary>
    public const string Example = "src/examples/ActorCluster.Orders";

    /// <summary>The code of each file of the project "Service" or "Tests", by its name.</summary>
    public static Dictionary<string, string> SourcesOf(string project, string? root = null) => Repository
        .SourcesOf(Path.Combine(root ?? Repository.Root, Folder, project))
        .ToDictionary(file => Path.GetFileName(file), file => File.ReadAllText(file).ReplaceLineEndings("\n"));
}
