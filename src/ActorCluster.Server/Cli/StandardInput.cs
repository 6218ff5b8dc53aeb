namespace ActorCluster.Server.Cli;

/// <summary>Each reader takes standard input to its end, so a second one would take its data for empty.</summary>
internal static class StandardInput
{
    private static int _readers;

    /// <exception cref="FormatException">It was read before.</exception>
    public static Stream Open() => Interlocked.Increment(ref _readers) == 1
        ? Console.OpenStandardInput()
        : throw new FormatException("standard input is needed twice: give the password in a file or in the environment");
}
