using ActorCluster.Client;
using ActorCluster.Client.Wire;

namespace ActorCluster.Server.Demo.Cap;

/// <summary>What became of a write.</summary>
internal enum WriteResult
{
    /// <summary>It was acknowledged.</summary>
    Done,

    /// <summary>Another write was faster; this one had no effect.</summary>
    Overtaken,

    /// <summary>No answer, or one that does not say whether it had an effect.</summary>
    Unknown,
}

/// <summary>A client of one node that writes one kind of data again and again.</summary>
/// <param name="kind">The column that it counts for.</param>
/// <param name="client">Calls this node alone.</param>
internal abstract class Writer(string kind, ClusterCalls client)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    private int _done;
    private int _unknown;

    public string Kind => kind;

    /// <summary>The acknowledged writes so far.</summary>
    public int Done => Volatile.Read(ref _done);

    /// <summary>Writes of which nobody knows whether they had an effect.</summary>
    public int Unknown => Volatile.Read(ref _unknown);

    protected ClusterCalls Client => client;

    /// <summary>Writes until it is told to stop.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var result = await TryAsync();
            if (result == WriteResult.Done)
            {
                Interlocked.Increment(ref _done);
            }
            else if (result == WriteResult.Unknown)
            {
                Interlocked.Increment(ref _unknown);
            }

            await Task.Delay(Pause, CancellationToken.None);
        }
    }

    /// <summary>Writes once.</summary>
    protected abstract Task<WriteResult> WriteAsync();

    private async Task<WriteResult> TryAsync()
    {
        try
        {
            return await WriteAsync();
        }
        catch (ActorClusterException)
        {
            return WriteResult.Unknown;
        }
    }
}
