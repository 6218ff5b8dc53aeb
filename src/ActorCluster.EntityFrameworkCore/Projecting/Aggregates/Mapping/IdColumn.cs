using System.ComponentModel;
using ActorCluster.Client.Aggregates.Ids;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;

/// <summary>Reads the typed IDs of an aggregate's table. It is public because compiled models call it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class IdColumn
{
    /// <summary>Returns the ID that holds a column's value. No constructor runs.</summary>
    public static TId Read<TId, TValue>(TValue value) => (TId)Known<TId>.Id.Wrap(value);

    private static class Known<TId>
    {
        public static readonly WrappedId Id = WrappedId.Of(typeof(TId))!;
    }
}
