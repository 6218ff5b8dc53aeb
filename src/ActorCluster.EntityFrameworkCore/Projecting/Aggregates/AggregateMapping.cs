namespace ActorCluster.EntityFrameworkCore;

/// <summary>How an aggregate's members become columns. There is one mapping, so <c>AggregateTable</c> needs no such argument.</summary>
public enum AggregateMapping
{
    /// <summary>Value objects, structs and lists of objects are EF Core's complex types, and a typed ID is a plain column.</summary>
    ComplexTypes = 1,
}
