using ActorCluster.Client.Topics.Streams.Commands;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client;

/// <summary>
/// Follows the runs of a handler or a function that fills a commit, until one commit is applied. After a lost race, the next run waits for
/// its turn at the commit's streams. Disposing of this object ends that turn.
/// </summary>
/// <param name="time">Measures the pauses.</param>
internal sealed class CommitRaces(TimeProvider time) : IDisposable
{
    public const int MaxLosses = 100;

    private const int LongestPauseMs = 200;

    private Bytes _failedConditions;
    private IDisposable? _turn;

    public int Losses { get; private set; }

    /// <summary>Waits if other commits take turns at this one's streams. It would overtake them, or lose.</summary>
    /// <returns>Whether it has waited. The commit is outdated then, and the code must run again.</returns>
    public async ValueTask<bool> WaitIfBusyAsync(AtomicCommit commit, CancellationToken cancellation)
    {
        if (_turn is not null || commit.DecidedStreams.Count == 0 || !QueuesOf(commit).IsBusy(commit.DecidedStreams))
        {
            return false;
        }

        await EnterAsync(commit, cancellation).ConfigureAwait(false);
        return true;
    }

    /// <summary>Notes a conflict. Code that has read again and still expects the same has lost no race, and would fail for ever.</summary>
    /// <returns>Whether another writer may have come first.</returns>
    public bool NoteConflict(AtomicCommit commit, ValueSerializer values)
    {
        if (commit.DescribeConditions(values) is not { } expected || expected == _failedConditions)
        {
            return false;
        }

        _failedConditions = expected;
        Losses++;
        return true;
    }

    /// <summary>
    /// The pause is random, so that the clients of several instances do not collide again. It is part of the turn, so that this client's
    /// running updates can end.
    /// </summary>
    public async Task WaitAfterLossAsync(AtomicCommit commit, CancellationToken cancellation)
    {
        Dispose();
        if (commit.DecidedStreams.Count > 0)
        {
            await EnterAsync(commit, cancellation).ConfigureAwait(false);
        }

        var pause = TimeSpan.FromMilliseconds(Random.Shared.Next(Math.Min(LongestPauseMs, 2 * Losses * Losses)));
        await Task.Delay(pause, time, cancellation).ConfigureAwait(false);
    }

    public void Dispose()
    {
        _turn?.Dispose();
        _turn = null;
    }

    private static StreamQueues QueuesOf(AtomicCommit commit) => commit.Loads!.Calls.State.Get<StreamQueues>();

    private async Task EnterAsync(AtomicCommit commit, CancellationToken cancellation) =>
        _turn = await QueuesOf(commit).EnterAsync(commit.DecidedStreams, commit.Loads!.Calls.Clock, cancellation).ConfigureAwait(false);
}
