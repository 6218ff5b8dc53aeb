using ActorCluster.Core;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;

namespace ActorCluster.StateMachine;

/// <summary>
/// Keeps commands of a new <see cref="LogFormat"/> out of the log while a member runs a release that cannot apply them. The gate opens for
/// good once no member is known to be older. A silent member counts with its last answer, and not at all if it has never answered.
/// </summary>
/// <param name="others">The other members, once this node is in touch with a majority.</param>
/// <param name="formatOf">Asks a member; null if it does not answer.</param>
/// <param name="execute">The way into the log.</param>
internal sealed class UpgradeGate(
    Func<Task<IEnumerable<NodeId>>> others,
    Func<NodeId, Task<int?>> formatOf,
    Func<ReadOnlyMemory<byte>, CancellationToken, Task<Answer>> execute)
{
    private readonly Lock _gate = new();
    private NodeId[] _lastOlder = [];
    private Task<NodeId[]>? _older;
    private volatile bool _isOpen;

    public Task<Answer> ExecuteAsync(ReadOnlyMemory<byte> command, CancellationToken token) => LogFormat.NeededBy(command) switch
    {
        null or > LogFormat.Known => Task.FromResult(Failures.Invalid(CommandCodec.NotACommand)),
        > LogFormat.First when !_isOpen => AskFirstAsync(command, token),
        _ => execute(command, token),
    };

    private async Task<Answer> AskFirstAsync(ReadOnlyMemory<byte> command, CancellationToken token)
    {
        Task<NodeId[]> asked;
        lock (_gate)
        {
            asked = _older = _older is { IsCompleted: false } ? _older : FindOlderAsync();
        }

        try
        {
            return await asked.WaitAsync(token) is [_, ..] names
                ? Failures.Of(Failure.Types.Code.Unavailable, $"this needs a later release at {string.Join(", ", names)}: upgrade first")
                : await execute(command, token);
        }
        catch (ReadUnavailableException alone)
        {
            return Failures.Of(Failure.Types.Code.Unavailable, alone.Message);
        }
    }

    private async Task<NodeId[]> FindOlderAsync()
    {
        var members = await Task.WhenAll((await others()).Select(async name => (Name: name, Format: await formatOf(name))));
        var older = members.Where(member => member.Format is { } format ? format < LogFormat.Known : _lastOlder.Contains(member.Name));
        _lastOlder = [.. older.Select(member => member.Name)];
        _isOpen = _lastOlder.Length == 0;
        return _lastOlder;
    }
}
