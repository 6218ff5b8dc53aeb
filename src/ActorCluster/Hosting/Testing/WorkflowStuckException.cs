namespace ActorCluster.Testing;

/// <summary>
/// A workflow in a test cannot go on without an operator or other code. The message has each instance and what it waits for. See
/// <see cref="ClusterTestClock.AllowsStuckWorkflows"/>.
/// </summary>
public sealed class WorkflowStuckException : Exception
{
    internal WorkflowStuckException(IEnumerable<string> instances)
        : base(string.Join(Environment.NewLine, instances.Append("If the test expects this, set Clock.AllowsStuckWorkflows.")))
    {
    }
}
