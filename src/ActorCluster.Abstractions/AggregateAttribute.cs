namespace ActorCluster.Client;

/// <summary>Options of a class that streams are folded into.</summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class AggregateAttribute : Attribute
{
    /// <summary>
    /// An update, a commit or a handler that has folded so many events stores a snapshot; 0: never. Only the same build of the application
    /// uses it. A state that would not come back exactly is not stored, and a warning names the member.
    /// </summary>
    public int SnapshotEvery { get; set; }

    /// <summary>
    /// Whether events of unknown types are passed over, which includes those of a renamed class. By default they fail the load. A declared
    /// event that the aggregate has no method for is always passed over.
    /// </summary>
    public bool SkipOtherTypes { get; set; }

    /// <summary>
    /// The declared events that the aggregate has no method for on purpose, or their base types. A service with the defaults of release
    /// 0.10 does not start if the aggregate passes over any other.
    /// </summary>
    public Type[] Ignores { get; set; } = [];

    /// <summary>
    /// Promises that no code changes a state or any of its parts, so that all callers can share one object instead of getting copies. Set
    /// it if the types do not show that, as with an <c>IReadOnlyList</c>. Breaking the promise corrupts the states of later loads.
    /// </summary>
    public bool IsImmutable { get; set; }
}
