namespace ActorCluster.Server.Cli.Events;

/// <summary>Prints the events of <c>subscribe</c>, until there are enough or the output's reader has gone.</summary>
/// <param name="output">Standard output.</param>
/// <param name="limit">How many; 0: no limit.</param>
internal sealed class EventPrinter(OutputPipe output, long limit)
{
    private const int Batch = 100;

    private long _printed;
    private bool _isClosed;

    public bool IsDone => _isClosed || (limit > 0 && _printed >= limit);

    public int Left => limit > 0 ? (int)Math.Min(Batch, limit - _printed) : Batch;

    /// <summary>Whether an event counts only once the output's reader has taken it, as one must that is acknowledged next.</summary>
    public required bool AwaitsReader { get; init; }

    /// <summary>Prints an event.</summary>
    /// <returns>False: the output's reader has gone without reading it.</returns>
    public async Task<bool> PrintAsync(string json, CancellationToken cancellation)
    {
        if (!output.WriteLine(json) || (AwaitsReader && !await output.IsReadAsync(cancellation)))
        {
            _isClosed = true;
            return false;
        }

        _printed++;
        return true;
    }
}
