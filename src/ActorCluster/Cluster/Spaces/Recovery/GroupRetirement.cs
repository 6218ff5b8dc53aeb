using ActorCluster.Core;
using ActorCluster.Core.Records;
using ActorCluster.Core.Spaces;
using ActorCluster.Settings;
using ActorCluster.Spaces.Replicas;
using ActorCluster.Spaces.Transport;
using Code = ActorCluster.Machine.Wire.Failure.Types.Code;

namespace ActorCluster.Spaces.Recovery;

/// <summary>
/// Ends the group of a space that is deleted, replaced or rebuilt. A group serves without the default log, so a change of the plan does not
/// stop nodes that are cut off. Instead, so many of its nodes must confirm their stop that the others are no majority. If too many are
/// silent, only an operator can know whether they run, and name them as gone. Each method takes the space before the change.
/// </summary>
internal sealed class GroupRetirement(
    PlanView plans, NodeBeats beats, Relay relay, HostedSpaces held, RequestSettings requests, TimeProvider time)
{
    private const int PollMs = 20;

    /// <summary>A node reads the plan, may have to finish a replica's start, and stops it. Each step gets a request's time.</summary>
    private const int Steps = 3;

    private static readonly TimeSpan DeletionTimeout = TimeSpan.FromSeconds(3);

    private TimeSpan RecoveryTimeout => Steps * requests.Timeout;

    /// <summary>Answers <see cref="RelayProtocol.Retire"/>: ends the call once this node follows the latest plan for a group.</summary>
    public async Task ServeAsync(RelayCall call)
    {
        var group = (ulong)new CompactReader(await call.RequireAsync()).Number();
        var plan = await plans.ReadAsync(Consistency.Linearizable, call.Aborted);
        var isReplaced = plan.Spaces.All(each => each.Layout.Group != group);
        while (isReplaced && held.MayRun(group))
        {
            await time.DelayAsync(PollMs, call.Aborted);
        }
    }

    /// <summary>Why the group cannot be ended now; null if it can.</summary>
    public async Task<string?> FindObstacleAsync(Space space, IReadOnlyList<string> gone, CancellationToken cancellation) =>
        await FindUnconfirmedAsync(space, gone, RecoveryTimeout, cancellation) is [_, ..] silent
            ? $"there is no response from {string.Join(", ", silent)}. Nodes that are only cut off would keep serving the old space. "
                + $"Reconnect them, or make sure that they are stopped and add --gone {string.Join(',', silent)}"
            : null;

    /// <summary>Call this before any change.</summary>
    /// <exception cref="CommandFailedException">The group cannot be ended now.</exception>
    public async Task RequirePossibleAsync(Space space, IReadOnlyList<string> gone, CancellationToken cancellation)
    {
        if (await FindObstacleAsync(space, gone, cancellation) is { } obstacle)
        {
            throw Conflict($"space '{space.Name}' is unchanged, because {obstacle}");
        }
    }

    /// <summary>Call this after the plan has changed. When it returns, the group can commit nothing more.</summary>
    /// <exception cref="CommandFailedException">Nodes have fallen silent meanwhile.</exception>
    public async Task ConfirmAsync(Space space, IReadOnlyList<string> gone, CancellationToken cancellation)
    {
        if (await FindUnconfirmedAsync(space, gone, RecoveryTimeout, cancellation) is [_, ..] silent)
        {
            // Clients would repeat the request after an unknown outcome, and take the missing space for a success.
            throw Conflict($"the change is stored, but {string.Join(", ", silent)} did not confirm it, "
                + $"and may still serve the old space '{space.Name}': stop or reconnect them");
        }
    }

    /// <summary>A deletion succeeds without the space's nodes, because scripts delete lost spaces.</summary>
    /// <returns>A warning; null if the group can commit nothing more.</returns>
    public async Task<string?> ConfirmDeletionAsync(Space space, CancellationToken cancellation) =>
        await FindUnconfirmedAsync(space, gone: [], DeletionTimeout, cancellation) is [_, ..] silent
            ? $"{string.Join(", ", silent)} did not confirm the deletion of space '{space.Name}', and may still serve it: "
                + "stop or reconnect them before you use that name again"
            : null;

    private static CommandFailedException Conflict(string message) => new(Failures.Of(Code.Conflict, message).Failure);

    /// <summary>The silent nodes; none if they cannot serve by themselves, or are all gone.</summary>
    private async Task<List<NodeId>> FindUnconfirmedAsync(
        Space space, IReadOnlyList<string> gone, TimeSpan within, CancellationToken cancellation)
    {
        if (!plans.IsServed(space.Layout))
        {
            return [];
        }

        using var timeout = new CancellationTokenSource(within, time);
        using var done = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        var silent = space.Layout.All.Select(seat => seat.Node).Distinct().Order().ToList();
        var questions = silent.Where(node => beats.IsUp(node) || !beats.IsComplete).Select(ConfirmsAsync).ToList();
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
                await AskAsync(node, space, done.Token);
                return node;
            }
            catch (Exception cause) when (cause is RelayException or OperationCanceledException)
            {
                return null;
            }
        }
    }

    private async Task AskAsync(NodeId node, Space space, CancellationToken cancellation)
    {
        using var call = relay.Open(node, 0, RelayProtocol.Retire);
        var request = new RecordWriter();
        request.Number((long)space.Layout.Group);
        await call.SendAsync(request.Written);
        await call.ReceiveAsync(cancellation);
    }
}
