namespace ActorCluster.EntityFrameworkCore;

/// <summary>How an aggregate's members become columns. Changing it needs a migration that creates the table anew.</summary>
public enum AggregateMapping
{
    /// <summary>The columns of release 0.8. Structs, typed IDs and most nested objects are JSON text, which LINQ cannot search.</summary>
    Compatible,

    /// <summary>
    /// Value objects, structs and lists of objects are EF Core's complex types, and a typed ID is a plain column. Strings, decimals and
    /// durations get types that suit the database. Choose it for every new table.
    /// </summary>
    ComplexTypes,
}
