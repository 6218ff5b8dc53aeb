namespace ActorCluster.TestSupport;

/// <summary>Puts a test, or all tests of a class, into the long tier.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class LongAttribute : Attribute
{
    /// <summary>The test fails as hung after this time.</summary>
    public int TimeoutMinutes { get; set; } = GuardedTestCase.DefaultTimeoutMinutes;
}
