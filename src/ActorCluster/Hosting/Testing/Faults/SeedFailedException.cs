namespace ActorCluster.Testing;

/// <summary>A test has failed in the <see cref="FaultMode"/>. The inner exception is the test's own.</summary>
public sealed class SeedFailedException : Exception
{
    internal SeedFailedException(int seed, IReadOnlyList<string> faults, Exception failure)
        : base(Describe(seed, faults, failure), failure)
    {
        Seed = seed;
        Faults = faults;
    }

    /// <summary>The seed, for <see cref="FaultMode.RunSeedAsync"/>.</summary>
    public int Seed { get; }

    /// <summary>Describes the faults that were injected before the test ended.</summary>
    public IReadOnlyList<string> Faults { get; }

    private static string Describe(int seed, IReadOnlyList<string> faults, Exception failure)
    {
        string[] lines =
        [
            $"The test failed under seed {seed}: {failure.Message}",
            faults.Count > 0 ? "Injected faults:" : "No fault was injected, so the failure has another cause.",
            .. faults.Select(fault => $"  {fault}"),
            $"To run this seed alone, call {nameof(FaultMode)}.{nameof(FaultMode.RunSeedAsync)}({seed}, test).",
        ];
        return string.Join(Environment.NewLine, lines);
    }
}
