namespace ActorCluster.TestSupport;

/// <summary>On a collection's definition: its classes run at the same time, so its fixtures must be thread-safe.</summary>
/// <param name="lanes">The classes that run at a time.</param>
[AttributeUsage(AttributeTargets.Class)]
public sealed class ParallelClassesAttribute(int lanes) : Attribute
{
    public int Lanes => lanes;

    /// <summary>The most classes that are added while the cores are idle.</summary>
    public int SpareLanes { get; set; }
}
