using ActorCluster.Client.Messages;
using ActorCluster.EntityFrameworkCore.Projecting.Rules;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>
/// Tells a runner whether its version may keep the table. Each instance reports its version and whether it can write, and the response has
/// the others'. A lower version then stops asking for the lock, or releases it, so the higher one gets it.
/// </summary>
internal sealed class VersionPrecedence(ProjectionTable table, TableVersion declared) : IDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private readonly TimeProvider _time = table.Local.Time;
    private IDisposable? _offer;
    private Guid _identity;
    private long? _unreadableSince;
    private int _failedRuns;
    private long _failedAt;

    private TableVersion Own => declared with
    {
        Table = _identity,
        CanWrite = TableMachine.CanWrite(
            _unreadableSince is { } since ? _time.GetElapsedTime(since) : TimeSpan.Zero, _failedRuns, _time.GetElapsedTime(_failedAt)),
    };

    private bool StandsBack => TableMachine.StandsBack(Own, table.OtherVersionsOf(_identity));

    /// <summary>Call it before each attempt's first query.</summary>
    public void BeginAttempt() => _unreadableSince ??= _time.GetTimestamp();

    /// <summary>Fails while the table lacks a column, as before a migration.</summary>
    public async Task WaitAsync(Guid identity, CancellationToken stop)
    {
        await table.RequireColumnsAsync(stop);
        _identity = identity;
        _unreadableSince = null;
        _offer ??= table.Instance!.Offer(() => Own);
        while (StandsBack)
        {
            await Task.Delay(PollInterval, _time, stop);
        }
    }

    public async Task CancelWhenOutrankedAsync(CancellationTokenSource writing)
    {
        while (!writing.IsCancellationRequested && !StandsBack)
        {
            await Task.Delay(PollInterval, _time, writing.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await writing.CancelAsync();
    }

    public void NoteFailure()
    {
        _failedAt = _time.GetTimestamp();
        _failedRuns++;
    }

    public void NoteSuccess() => _failedRuns = 0;

    /// <summary>Ends the offer. A later attempt makes a new one.</summary>
    public void Dispose()
    {
        _offer?.Dispose();
        _offer = null;
    }
}
