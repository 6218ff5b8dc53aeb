namespace ActorCluster.Client;

/// <summary>
/// Single keys without a leader: linearizable, and available without a pause whichever node dies, as long as a majority runs. They are
/// no part of <see cref="IActorCluster.Keys"/>. A name has 1 to 200 letters, digits and <c>. - _ :</c>.
/// </summary>
public interface IRegistersClient
{
    /// <summary>Reads a register.</summary>
    /// <param name="name">The register.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ActorClusterException">No node can answer.</exception>
    Task<Register> GetAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>Writes a register, whatever it holds.</summary>
    /// <param name="name">The register.</param>
    /// <param name="value">Its new value.</param>
    /// <param name="cancellationToken">Gives up. The write may be done nevertheless.</param>
    /// <exception cref="OutcomeUnknownException">It may or may not be written.</exception>
    /// <exception cref="ActorClusterException">It was not written.</exception>
    Task<RegisterWrite> SetAsync(string name, Bytes value, CancellationToken cancellationToken = default);

    /// <summary>Writes a register only if it has a certain version.</summary>
    /// <param name="name">The register.</param>
    /// <param name="value">Its new value.</param>
    /// <param name="version">The version that it must have; 0: it must not exist.</param>
    /// <param name="cancellationToken">Gives up. The write may be done nevertheless.</param>
    /// <exception cref="OutcomeUnknownException">It may or may not be written.</exception>
    /// <exception cref="ActorClusterException">It was not written.</exception>
    Task<RegisterWrite> SetIfVersionAsync(string name, Bytes value, long version, CancellationToken cancellationToken = default);

    /// <summary>Writes a register only if it does not exist.</summary>
    /// <inheritdoc cref="SetIfVersionAsync" />
    Task<RegisterWrite> SetIfNewAsync(string name, Bytes value, CancellationToken cancellationToken = default);

    /// <summary>Deletes a register.</summary>
    /// <param name="name">The register.</param>
    /// <param name="cancellationToken">Gives up. The register may be deleted nevertheless.</param>
    /// <exception cref="OutcomeUnknownException">It may or may not be deleted.</exception>
    /// <exception cref="ActorClusterException">It was not deleted.</exception>
    Task<RegisterWrite> DeleteAsync(string name, CancellationToken cancellationToken = default);

    /// <summary>Deletes a register only if it has a certain version.</summary>
    /// <param name="name">The register.</param>
    /// <param name="version">The version that it must have.</param>
    /// <param name="cancellationToken">Gives up. The register may be deleted nevertheless.</param>
    /// <exception cref="OutcomeUnknownException">It may or may not be deleted.</exception>
    /// <exception cref="ActorClusterException">It was not deleted.</exception>
    Task<RegisterWrite> DeleteIfVersionAsync(string name, long version, CancellationToken cancellationToken = default);
}
