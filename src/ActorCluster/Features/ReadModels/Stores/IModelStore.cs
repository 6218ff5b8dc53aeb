using ActorCluster.ReadModels.Projecting;
using ActorCluster.ReadModels.Queries;

namespace ActorCluster.ReadModels.Stores;

/// <summary>The two sets of tables that a read model can have.</summary>
internal enum Lane
{
    /// <summary>Queries read these.</summary>
    Live,

    /// <summary>These are built beside the live ones, and then replace them.</summary>
    Next,
}

/// <summary>Where a node's read models are. Its methods block. Safe for use by many threads at once.</summary>
internal interface IModelStore : IDisposable
{
    /// <summary>All nodes use the same tables.</summary>
    bool IsShared { get; }

    /// <summary>Reads records or changes controls, in a short transaction beside the live tables.</summary>
    T Use<T>(Func<ModelDatabase, T> work);

    /// <summary>The only connection that may write a lane; null while another node has it.</summary>
    ModelDatabase? TryClaim(string model, Lane lane);

    void Release(ModelDatabase claimed);

    /// <summary>Replaces the live tables with those of the next lane, in one transaction. The claim is of no use afterwards.</summary>
    /// <exception cref="TablesMovedException">It cannot be done now.</exception>
    void Swap(ModelDatabase next, ModelRecord built);

    /// <summary>Removes what is left of a build that is not wanted any more.</summary>
    void ClearNext(string model);

    /// <summary>Returns once the live tables are on disk up to a position that they have reached.</summary>
    /// <exception cref="TablesMovedException">The database has lost that position meanwhile.</exception>
    void Flush(string model, long position);

    IQuerySession Query(SqlRequest request);
}
