namespace ActorCluster.Aspire;

/// <summary>The <c>dotnet</c> command.</summary>
internal static class Dotnet
{
    /// <summary>The one that started the AppHost, because the <c>PATH</c> of an IDE may have another one or none.</summary>
    public static string Path { get; } = Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") is { Length: > 0 } host ? host : "dotnet";

    public static bool IsNeededBy(string program) => program.EndsWith(".dll", StringComparison.OrdinalIgnoreCase);
}
