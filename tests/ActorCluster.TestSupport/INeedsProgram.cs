namespace ActorCluster.TestSupport;

/// <summary>An attribute that declares a <see cref="ForeignProgram"/>, and leaves its test out where the program is missing.</summary>
public interface INeedsProgram
{
    /// <summary>The program that the test may use with these arguments; null for none.</summary>
    string? ProgramFor(object?[] arguments);

    /// <summary>Further programs, which the test may use with any arguments.</summary>
    IReadOnlyList<string> OtherPrograms => [];
}
