using ActorCluster.Core;
using ActorCluster.Core.Spaces;
using ActorCluster.Machine;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Spaces;

/// <summary>
/// Ends the group of a space that is deleted, replaced or rebuilt. A group serves without the default log, so a change of the plan does not
/// stop nodes that are cut off. Instead, so many of its nodes must confirm their stop that the others are no majority. If too many are
/// silent, only an operator can know whether they run.
/// </summary>
/// <param name="spaces">The node's spaces.</param>
/// <param name="space">The space before the change.</param>
/// <param name="gone">The nodes that the operator states to be stopped.</param>
internal sealed class GroupRetirement(NodeSpaces spaces, Space space, IReadOnlyList<string> gone)
{
    private const int PollMs = 20;

    /// <summary>A node reads the plan, may have to finish a replica's start, and stops it. Each step gets a request's time.</summary>
    private const int Steps = 3;

    private static readonly TimeSpan DeletionTimeout = TimeSpan.FromSeconds(3);

    private Replica Root => spaces.Root;

    private TimeSpan RecoveryTimeout => Steps * Root.Settings.Requests.Timeout;

    /// <summary>Answers <see cref="RelayProtocol.Retire"/>: ends the call once this node follows the latest plan for a group.</summary>
    public static async Task ServeAsync(NodeSpaces spaces, RelayCall call)
    {
        var group = (ulong)new CompactReader(await call.RequireAsync()).Number();
        var plan = await spaces.Plan.ReadAsync(Consistency.Linearizable, call.Aborted);
        var isReplaced = plan.Spaces.All(each => each.Layout.Group != group);
        while (isReplaced && spaces.Replicas.MayRun(group))
        {
            await spaces.Root.Log.DelayAsync(PollMs, call.Aborted);
        }
    }

    /// <summary>Why the group cannot be ended now; null if it can.</summary>
    public async Task<string?> FindObstacleAsync(CancellationToken cancellation) =>
        await FindUnconfirmedAsync(RecoveryTimeout, cancellation) is [_, ..] silent
            ? $"there is no response from {string.Join(", ", silent)}. Nodes that are only cut off would keep serving the old space. "
                + $"Reconnect them, or make sure that they are stopped and add --gone {string.Join(',', silent)}"
            : null;

    /// <summary>Call this before any change.</summary>
    /// <exception cref="CommandFailedException">The group cannot be ended now.</exception>
    public async Task RequirePossibleAsync(CancellationToken cancellation)
    {
        if (await FindObstacleAsync(cancellation) is { } obstacle)
        {
            throw Conflict($"space '{space.Name}' is unchanged, because {obstacle}");
        }
    }

    /// <summary>Call this after the plan has changed. When it returns, the group can commit nothing more.</summary>
    /// <exception cref="CommandFailedException">Nodes have fallen silent meanwhile.</exception>
    public async Task ConfirmAsync(CancellationToken cancellation)
    {
        if (await FindUnconfirmedAsync(RecoveryTimeout, cancellation) is [_, ..] silent)
        {
            // Clients would repeat the request after an unknown outcome, and take the missing space for a success.
            throw Conflict($"the change is stored, but {string.Join(", ", silent)} did not confirm it, "
                + $"and may still serve the old space '{space.Name}': stop or reconnect them");
        }
    }

    /// <summary>A deletion succeeds without the space's nodes, because scripts delete lost spaces.</summary>
    /// <returns>A warning; null if the group can commit nothing more.</returns>
    public async Task<string?> ConfirmDeletionAsync(CancellationToken cancellation) =>
        await FindUnconfirmedAsync(DeletionTimeout, cancellation) is [_, ..] silent
            ? $"{string.Join(", ", silent)} did not confirm the deletion of space '{space.Name}', and may still serve it: "
                + "stop or reconnect them before you use that name again"
            : null;

    private static CommandFailedException Conflict(string message) => new(Failures.Of(Code.Conflict, message).Failure);

    /// <summary>The silent nodes; none if they cannot serve by themselves, or are all gone.</summary>
    private async Task<List<NodeId>> FindUnconfirmedAsync(TimeSpan within, CancellationToken cancellation)
    {
        if (!space.Layout.IsServedIn(Root.ClusterId))
        {
            return [];
        }

        using var timeout = new CancellationTokenSource(within, Root.Log.Time);
        using var done = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        var silent = space.Layout.All.Select(seat => seat.Node).Distinct().Order().ToList();
        var questions = silent.Where(node => spaces.Beats.IsUp(node) || !spaces.Beats.IsComplete).Select(ConfirmsAsync).ToList();
        await foreach (var question in Task.WhenEach(questions))
        {
            if (await question is { } node && silent.Remove(node) && !GroupFence.MayServeAlone(space.Layout, silent.Count))
            {
                await done.CancelAsync();
                return [];
            }
        }

        cancellation.ThrowIfCancellationRequested();
        return silent.TrueForAll(node => gone.Contains(node.Name)) ? [] : silent;

        async Task<NodeId?> ConfirmsAsync(NodeId node)
        {
            try
            {
                await AskAsync(node, done.Token);
                return node;
            }
            catch (Exception cause) when (cause is RelayException or OperationCanceledException)
            {
                return null;
            }
        }
    }

    private async Task AskAsync(NodeId node, CancellationToken cancellation)
    {
        using var call = spaces.Relay.Open(node, 0, RelayProtocol.Retire);
        var request = new RecordWriter();
        request.Number((long)space.Layout.Group);
        await call.SendAsync(request.Written);
        await call.ReceiveAsync(cancellation);
    }
}
