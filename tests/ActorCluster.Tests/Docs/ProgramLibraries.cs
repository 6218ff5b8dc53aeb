using Microsoft.CodeAnalysis;

namespace ActorCluster.Tests.Docs;

/// <summary>The libraries with which a <see cref="ShownProgram"/> is compiled and run.</summary>
/// <param name="host">The path of a built program, without its extension. Its runtime settings and dependencies are used.</param>
/// <param name="references">The assemblies that the compiler sees.</param>
internal sealed class ProgramLibraries(string host, IEnumerable<string> references)
{
    /// <summary>Each example has a class Program. The packages hide the other libraries from a project's compiler.</summary>
    private static readonly string[] Hidden =
    [
        "ActorCluster.Billing", "ActorCluster.Orders", "ActorCluster.TemplateShop",
        "LanguageExt.Core", "System.Interactive.Async", "System.Linq.Async",
    ];

    public static ProgramLibraries OfTests { get; } = new(
        Path.Combine(AppContext.BaseDirectory, typeof(ProgramLibraries).Assembly.GetName().Name!),
        from library in ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
        where !Hidden.Contains(Path.GetFileNameWithoutExtension(library))
        select library);

    public string Host => host;

    public IReadOnlyList<MetadataReference> References { get; } = [.. references.Select(file => MetadataReference.CreateFromFile(file))];

    public DiagnosticSeverity FailsAt { get; init; } = DiagnosticSeverity.Warning;
}
