namespace ActorCluster.Testing;

/// <summary>
/// A workflow in a test has failed with an undeclared exception, or a handler keeps failing. The message has each failure. See
/// <see cref="ClusterTestClock.AllowsFailures"/>.
/// </summary>
public sealed class UnexpectedFailureException : Exception
{
    internal UnexpectedFailureException(IEnumerable<string> failures)
        : base(string.Join(Environment.NewLine, failures.Append("If the test expects this, set Clock.AllowsFailures.")))
    {
    }
}
