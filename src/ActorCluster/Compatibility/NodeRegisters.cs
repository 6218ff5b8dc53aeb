using System.ComponentModel;
using System.Runtime.CompilerServices;
using ActorCluster.Compatibility;

namespace ActorCluster.Registers;

/// <inheritdoc cref="RegisterService"/>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NodeRegisters
{
    private readonly RegisterService _service;
    private readonly RefusalLog _refusals;

    internal NodeRegisters(RegisterService service, RefusalLog refusals) => (_service, _refusals) = (service, refusals);

    /// <summary>Reads a register.</summary>
    /// <param name="key">1 to 200 letters, digits and <c>. - _ :</c>.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    public Task<RegisterAnswer> GetAsync(string key, CancellationToken cancellationToken = default) =>
        WatchAsync(key, _service.GetAsync(key, cancellationToken));

    /// <summary>Writes a register, whatever it holds.</summary>
    /// <param name="key">As in <see cref="GetAsync"/>.</param>
    /// <param name="value">The value, which is copied.</param>
    /// <param name="cancellationToken">Gives up waiting; the value may still be written.</param>
    public Task<RegisterAnswer> SetAsync(string key, ReadOnlyMemory<byte> value, CancellationToken cancellationToken = default) =>
        WatchAsync(key, _service.SetAsync(key, value, expectedVersion: null, cancellationToken));

    /// <summary>Writes a register if it still has a version.</summary>
    /// <param name="key">As in <see cref="GetAsync"/>.</param>
    /// <param name="expectedVersion">That version; 0: the register must not exist.</param>
    /// <param name="value">The value, which is copied.</param>
    /// <param name="cancellationToken">Gives up waiting; the value may still be written.</param>
    /// <returns>Not <see cref="RegisterAnswer.Written"/>, and what is there, if the register has another version.</returns>
    public Task<RegisterAnswer> CompareAndSetAsync(
        string key, long expectedVersion, ReadOnlyMemory<byte> value, CancellationToken cancellationToken = default) =>
        WatchAsync(key, _service.SetAsync(key, value, expectedVersion, cancellationToken));

    /// <summary>Deletes a register.</summary>
    /// <param name="key">As in <see cref="GetAsync"/>.</param>
    /// <param name="expectedVersion">Only if it has this version; null: whatever it holds.</param>
    /// <param name="cancellationToken">Gives up waiting; the register may still be deleted.</param>
    /// <returns>Not <see cref="RegisterAnswer.Written"/> if there is nothing, or another version.</returns>
    public Task<RegisterAnswer> DeleteAsync(string key, long? expectedVersion = null, CancellationToken cancellationToken = default) =>
        WatchAsync(key, _service.DeleteAsync(key, expectedVersion, cancellationToken));

    private async Task<RegisterAnswer> WatchAsync(string key, Task<RegisterAnswer> call, [CallerMemberName] string method = "")
    {
        var answer = await call.ConfigureAwait(false);
        if (answer.Failure is { } failure)
        {
            _refusals.Warn(key, failure.Code, failure.Message, method);
        }

        return answer;
    }
}
