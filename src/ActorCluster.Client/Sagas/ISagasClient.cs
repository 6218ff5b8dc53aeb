namespace ActorCluster.Client;

/// <summary>Sagas: steps that all have to happen, or to be undone.</summary>
public interface ISagasClient
{
    /// <summary>Starts a saga. The same one again, with the same ID, changes nothing.</summary>
    /// <param name="definition">The name of a definition that the nodes know, or a definition in JSON.</param>
    /// <param name="input">An object, or JSON as text or <see cref="Bytes"/>; null: {}.</param>
    /// <param name="id">The saga's ID; null: a new one.</param>
    /// <param name="cancellationToken">Gives up. The saga may begin nevertheless.</param>
    /// <returns>The saga's ID.</returns>
    /// <exception cref="OutcomeUnknownException">It may or may not begin. If you gave an ID, start it again with that.</exception>
    /// <exception cref="ActorClusterException">It was refused.</exception>
    Task<string> StartAsync(string definition, object? input = null, string? id = null, CancellationToken cancellationToken = default);

    /// <summary>Starts a saga later, or on a given version of its definition. Otherwise as <see cref="StartAsync"/>.</summary>
    /// <returns>The saga's ID.</returns>
    Task<string> StartWithAsync(string definition, object? input, SagaOptions options, CancellationToken cancellationToken = default);

    /// <summary>Reads a saga; null: it does not exist.</summary>
    /// <param name="id">Its ID.</param>
    /// <param name="level">How fresh the answer must be; null: linearizable.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ActorClusterException">No node can answer.</exception>
    Task<Saga?> GetAsync(string id, ReadLevel? level = null, CancellationToken cancellationToken = default);

    /// <summary>Reads sagas, the newest first, page by page.</summary>
    /// <param name="status">Only those with this status; null: all.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ActorClusterException">No node can answer.</exception>
    IAsyncEnumerable<Saga> ListAsync(SagaStatus? status = null, CancellationToken cancellationToken = default);

    /// <summary>Reads the sagas that pass a filter, the newest first, page by page.</summary>
    /// <exception cref="ActorClusterException">The filter is wrong, or no node can answer.</exception>
    IAsyncEnumerable<Saga> SearchAsync(SagaFilter filter, CancellationToken cancellationToken = default);

    /// <summary>Waits until a saga is completed, compensated or stuck.</summary>
    /// <param name="id">Its ID.</param>
    /// <param name="cancellationToken">Gives up. The saga goes on.</param>
    /// <exception cref="ActorClusterException">There is no such saga, or no node can answer.</exception>
    Task<Saga> WaitForEndAsync(string id, CancellationToken cancellationToken = default);

    /// <summary>Starts a new saga with the definition and the input of an earlier one.</summary>
    /// <param name="earlier">The earlier one's ID.</param>
    /// <param name="id">The new saga's ID; null: a new one.</param>
    /// <param name="cancellationToken">Gives up. The saga may begin nevertheless.</param>
    /// <returns>The new saga's ID.</returns>
    /// <exception cref="OutcomeUnknownException">It may or may not begin. If you gave an ID, start it again with that.</exception>
    /// <exception cref="ActorClusterException">It was refused, or there is no such earlier saga.</exception>
    Task<string> StartAgainAsync(string earlier, string? id = null, CancellationToken cancellationToken = default);

    /// <summary>Has a stuck saga go on, and one that waits for its next attempt make it now.</summary>
    /// <param name="id">Its ID.</param>
    /// <param name="undone">The step that you have undone by hand, whose compensation is not to be called again; null: none.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The saga's status after it.</returns>
    /// <exception cref="ActorClusterException">The saga does not exist or is completed.</exception>
    Task<SagaStatus> RetryAsync(string id, string? undone = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Says that somebody has done by hand the step at which a saga is, or undone it if the saga is being undone. Repeating it does no
    /// harm.
    /// </summary>
    /// <param name="id">Its ID.</param>
    /// <param name="step">The step.</param>
    /// <param name="output">
    /// What the step would have answered, for the steps after it: an object, or JSON as text or <see cref="Bytes"/>; null: nothing.
    /// </param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The saga's status after it.</returns>
    /// <exception cref="ActorClusterException">The saga does not exist or is not yet at that step.</exception>
    Task<SagaStatus> SkipAsync(string id, string step, object? output = null, CancellationToken cancellationToken = default);

    /// <summary>Has a running saga undone. Repeating it does no harm.</summary>
    /// <param name="id">Its ID.</param>
    /// <param name="reason">Why, for its history.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The saga's status after it.</returns>
    /// <exception cref="ActorClusterException">The saga does not exist or is completed.</exception>
    Task<SagaStatus> CancelAsync(string id, string? reason = null, CancellationToken cancellationToken = default);

    /// <summary>Gives a signal to the step that waits for it, or will. Repeating it does no harm.</summary>
    /// <param name="id">The saga's ID.</param>
    /// <param name="name">The signal's name.</param>
    /// <param name="data">The step's output: an object, or JSON as text or <see cref="Bytes"/>; null: nothing.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The saga's status after it.</returns>
    /// <exception cref="ActorClusterException">The saga has no such signal, has it with other data, or no longer waits.</exception>
    Task<SagaStatus> SignalAsync(string id, string name, object? data = null, CancellationToken cancellationToken = default);

    /// <summary>Changes a URL or the input of one saga, and has its failed steps tried again.</summary>
    /// <param name="id">Its ID.</param>
    /// <param name="step">The step whose call gets the URL; null: none.</param>
    /// <param name="url">The new URL of its action; of its compensation if the saga is being undone.</param>
    /// <param name="input">The whole new input: an object, or JSON as text or <see cref="Bytes"/>; null: the same.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The saga's status after it.</returns>
    /// <exception cref="ActorClusterException">The saga does not exist, has ended, or could not go on with the change.</exception>
    Task<SagaStatus> MendAsync(
        string id, string? step = null, string? url = null, object? input = null, CancellationToken cancellationToken = default);

    /// <summary>Deletes a completed or compensated saga with its children. A start with its ID is a new saga from then on.</summary>
    /// <returns>False if it was not there, or no longer.</returns>
    /// <exception cref="ActorClusterException">The saga has not ended, or is a step of another one.</exception>
    Task<bool> DeleteAsync(string id, CancellationToken cancellationToken = default);
}
