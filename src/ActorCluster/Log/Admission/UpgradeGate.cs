using ActorCluster.Core;
using ActorCluster.Machine;
using ActorCluster.Machine.Wire;

namespace ActorCluster.StateMachine;

/// <summary>
/// Keeps commands of a new <see cref="LogFormat"/> out of the log while a member runs a release that cannot apply them. The gate opens for
/// a format once no member is known to be older. For a silent member its last answer counts; a member that has never answered is ignored.
/// </summary>
/// <param name="others">The other members, once this node is in touch with a majority.</param>
/// <param name="formatOf">Asks a member for its latest format; null if it does not answer.</param>
/// <param name="execute">Submits a command to the log.</param>
internal sealed class UpgradeGate(
    Func<Task<IEnumerable<NodeId>>> others,
    Func<NodeId, Task<int?>> formatOf,
    Func<ParsedCommand, CancellationToken, Task<Answer>> execute)
{
    private readonly Lock _gate = new();
    private Dictionary<NodeId, int?> _lastFormats = [];
    private Task<Dictionary<NodeId, int?>>? _formats;
    private volatile int _openFor = LogFormat.First;

    /// <summary>The format that the log records as known to all members.</summary>
    public Func<int> AgreedFormat { get; init; } = () => 0;

    public Task<Answer> ExecuteAsync(ParsedCommand command, CancellationToken token) =>
        command.Format > _openFor && command.Format > AgreedFormat() ? AskFirstAsync(command, token) : execute(command, token);

    /// <summary>
    /// Whether every member has answered that it can apply a format. A node needs this before it uses the format on its own initiative: a
    /// silent member may be an older one that is down in the middle of an upgrade.
    /// </summary>
    public async Task<bool> HasConsentAsync(int format)
    {
        try
        {
            if (format > AgreedFormat() && !(await FormatsAsync()).Values.All(answer => answer >= format))
            {
                return false;
            }
        }
        catch (ReadUnavailableException)
        {
            return false; // A node that is cut off does not know who the members are.
        }

        OpenFor(format);
        return true;
    }

    private async Task<Answer> AskFirstAsync(ParsedCommand command, CancellationToken token)
    {
        try
        {
            var formats = await FormatsAsync().WaitAsync(token);
            var older = formats.Where(member => member.Value < command.Format).Select(member => member.Key).ToList();
            if (older.Count > 0)
            {
                var reason = $"this needs a later release at {string.Join(", ", older)}: upgrade first";
                return Failures.Of(Failure.Types.Code.Unavailable, reason);
            }
        }
        catch (ReadUnavailableException alone)
        {
            return Failures.Of(Failure.Types.Code.Unavailable, alone.Message);
        }

        OpenFor(command.Format);
        return await execute(command, token);
    }

    private void OpenFor(int format)
    {
        lock (_gate)
        {
            _openFor = Math.Max(_openFor, format);
        }
    }

    private Task<Dictionary<NodeId, int?>> FormatsAsync()
    {
        lock (_gate)
        {
            return _formats = _formats is { IsCompleted: false } ? _formats : AskAllAsync();
        }
    }

    private async Task<Dictionary<NodeId, int?>> AskAllAsync()
    {
        var members = await Task.WhenAll((await others()).Select(async name => (Name: name, Format: await formatOf(name))));
        _lastFormats = members.ToDictionary(member => member.Name, member => member.Format ?? _lastFormats.GetValueOrDefault(member.Name));
        return _lastFormats;
    }
}
