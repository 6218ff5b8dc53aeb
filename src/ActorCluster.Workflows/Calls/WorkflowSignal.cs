namespace ActorCluster.Workflows;

/// <summary>
/// Declares an external event once for its senders and its workflow, so that a misspelled name or a wrong value does not compile:
/// <c>public static readonly WorkflowSignal&lt;bool&gt; Approved = new("approved");</c>
/// </summary>
/// <typeparam name="T">The event's value.</typeparam>
public sealed class WorkflowSignal<T>
{
    /// <param name="name">The event's name in histories, and for senders in other languages.</param>
    public WorkflowSignal(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        Name = name;
    }

    /// <summary>The event's name.</summary>
    public string Name { get; }

    /// <summary>Returns the name.</summary>
    public override string ToString() => Name;
}
