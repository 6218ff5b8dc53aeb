using ActorCluster.Client;
using ActorCluster.Client.Wire;

namespace ActorCluster.Server.Demo.Cap;

/// <summary>A client of one node that writes one kind of data again and again.</summary>
/// <param name="client">Calls this node alone.</param>
internal abstract class Writer(ClusterCalls client)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    private int _done;
    private int _unknown;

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
            try
            {
                if (await WriteAsync())
                {
                    Interlocked.Increment(ref _done);
                }
            }
            catch (ActorClusterException)
            {
                Interlocked.Increment(ref _unknown);
            }

            await Task.Delay(Pause, CancellationToken.None);
        }
    }

    /// <summary>Writes once.</summary>
    /// <returns>True if it was acknowledged. False if another write was faster, so that this one had no effect.</returns>
    protected abstract Task<bool> WriteAsync();
}
