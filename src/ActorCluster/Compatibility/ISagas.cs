using System.ComponentModel;
using ActorCluster.Core.Sagas;
using ActorCluster.Machine.Wire;

namespace ActorCluster.Sagas;

/// <summary>Sagas, for programs that have them injected.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface ISagas
{
    /// <inheritdoc cref="SagaService.StartAsync(string, string, string, CancellationToken)"/>
    Task<Answer> StartAsync(string id, string definition, string input, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="SagaService.StartAsync(string, ReadOnlyMemory{byte}, string, CancellationToken)"/>
    Task<Answer> StartAsync(string id, ReadOnlyMemory<byte> definitionJson, string input, CancellationToken cancellationToken = default);

    /// <summary>
    /// Has a stuck saga try the compensation that failed again, and go on. One that waits for its next attempt makes it now; it counts as
    /// any other. One that needs neither is answered the same. The answer holds <see cref="Wire.SagaAdvanced"/> first, or a failure.
    /// </summary>
    /// <param name="id">The saga.</param>
    /// <param name="cancellationToken">Gives up waiting; the saga may go on all the same.</param>
    /// <exception cref="ReadUnavailableException">No leader confirmed in time where the saga stands.</exception>
    Task<Answer> RetryAsync(string id, CancellationToken cancellationToken = default);

    /// <summary>
    /// Says that somebody has undone by hand the step at which a saga is stuck, or that there was nothing to undo: the saga goes on with
    /// what is left. A step that is undone already is answered the same. The answer holds <see cref="Wire.SagaAdvanced"/> first, or a
    /// failure.
    /// </summary>
    /// <param name="id">The saga.</param>
    /// <param name="step">The step's name, so that to say it twice does not pass over the next one.</param>
    /// <param name="cancellationToken">Gives up waiting; the saga may go on all the same.</param>
    /// <exception cref="ReadUnavailableException">No leader confirmed in time where the saga stands.</exception>
    Task<Answer> MarkUndoneAsync(string id, string step, CancellationToken cancellationToken = default);

    /// <summary>
    /// Says that somebody has done by hand the step at which a saga is: it goes on with the next one. Where the saga is being undone, or is stuck,
    /// somebody has undone the step. The answer holds <see cref="Wire.SagaAdvanced"/> first, or a failure.
    /// </summary>
    /// <param name="id">The saga.</param>
    /// <param name="step">The step's name, so that to say it twice does not pass over the next one.</param>
    /// <param name="output">The step's output, for the steps after it; JSON or an empty text.</param>
    /// <param name="cancellationToken">Gives up waiting; the saga may go on all the same.</param>
    /// <exception cref="ReadUnavailableException">No leader confirmed in time where the saga stands.</exception>
    Task<Answer> SkipAsync(string id, string step, string output = "", CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// Has a running saga undone, as if its step had failed for good. A call that is under way is waited for, and then undone too. One that is being undone
    /// already is answered the same; a completed one is refused. The answer holds <see cref="Wire.SagaAdvanced"/> first, or a failure.
    /// </summary>
    /// <param name="id">The saga.</param>
    /// <param name="reason">Why: for its history.</param>
    /// <param name="cancellationToken">Gives up waiting; the saga may be undone all the same.</param>
    /// <exception cref="ReadUnavailableException">No leader confirmed in time where the saga stands.</exception>
    Task<Answer> CancelAsync(string id, string? reason = null, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Starts a saga with the definition and the input of an earlier one.</summary>
    /// <param name="id">The new one's name.</param>
    /// <param name="earlier">The earlier one.</param>
    /// <param name="input">JSON, in place of the earlier one's input; null: the same.</param>
    /// <param name="cancellationToken">Gives up waiting; the saga may start all the same.</param>
    /// <exception cref="ReadUnavailableException">No leader confirmed in time whether there is the earlier one.</exception>
    Task<Answer> StartLikeAsync(string id, string earlier, string? input = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Starts a saga later, or on a given version of its definition.</summary>
    /// <param name="id">A name of the caller's own.</param>
    /// <param name="definition">The name of a definition that this node knows, or a definition in JSON.</param>
    /// <param name="input">JSON.</param>
    /// <param name="options">The time and the version.</param>
    /// <param name="cancellationToken">Gives up waiting; the saga may start all the same.</param>
    Task<Answer> StartWithAsync(
        string id, string definition, string input, SagaStartOptions options, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// Gives a signal to the step that waits for it, or will. The same again is answered the same; other data, or a signal that comes too
    /// late, is a conflict.
    /// </summary>
    /// <param name="id">The saga.</param>
    /// <param name="name">The signal's name.</param>
    /// <param name="data">The step's output: JSON or an empty text.</param>
    /// <param name="cancellationToken">Gives up waiting; the signal may arrive all the same.</param>
    /// <exception cref="ReadUnavailableException">No leader confirmed in time where the saga stands.</exception>
    Task<Answer> SignalAsync(string id, string name, string data = "", CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Changes a URL or the input of one saga, and has its failed steps tried again at once.</summary>
    /// <exception cref="ReadUnavailableException">No leader confirmed in time where the saga stands.</exception>
    Task<Answer> MendAsync(string id, SagaMend mend, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Deletes a completed or compensated saga with its children. A start with its id is a new saga from then on.</summary>
    Task<Answer> DeleteAsync(string id, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>One page of the sagas that fit a query.</summary>
    /// <exception cref="ArgumentException">The limit is less than 1, or the saga after which the page begins does not exist.</exception>
    /// <exception cref="ReadUnavailableException">No leader confirmed a linearizable read in time.</exception>
    Task<IReadOnlyList<SagaState>> SearchAsync(SagasQuery query, ReadDemand level, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <inheritdoc cref="SagaService.FindAsync"/>
    Task<SagaState?> FindAsync(string id, ReadDemand level, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="SagaService.ListAsync"/>
    Task<IReadOnlyList<SagaState>> ListAsync(SagaStatus? status, int limit, ReadDemand level, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="SagaService.WhenEndedAsync"/>
    Task<SagaState?> WhenEndedAsync(string id, CancellationToken cancellationToken = default);
}
