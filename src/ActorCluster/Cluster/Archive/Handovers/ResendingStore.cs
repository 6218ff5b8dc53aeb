using System.Runtime.CompilerServices;
using ActorCluster.ObjectStores;

namespace ActorCluster.Archive.Handovers;

/// <summary>
/// Sends a request again while it has no response, and takes the first response. A store's own timeout is longer than a handover's, so one
/// lost request would make a living instance count as crashed. The earlier requests stay open, because the store may just be slow.
/// </summary>
/// <param name="store">The archive, which this class does not dispose of.</param>
/// <param name="handoverTimeout">The silence after which an instance counts as crashed.</param>
/// <param name="time">Measures the pauses.</param>
internal sealed class ResendingStore(IObjectStore store, TimeSpan handoverTimeout, TimeProvider time) : IObjectStore
{
    private const int FirstPausesInTimeout = 10;

    public string Location => store.Location;

    public Task<bool> CreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        SendAsync(token => store.CreateAsync(name, content, token), cancellation);

    public Task<byte[]?> GetAsync(string name, CancellationToken cancellation) =>
        SendAsync(token => store.GetAsync(name, token), cancellation);

    public async IAsyncEnumerable<StoredObject> ListAsync(string prefix, [EnumeratorCancellation] CancellationToken cancellation)
    {
        foreach (var each in await SendAsync(token => store.ListAsync(prefix, token).ToListAsync(token).AsTask(), cancellation))
        {
            yield return each;
        }
    }

    public Task DeleteAsync(string name, CancellationToken cancellation) => store.DeleteAsync(name, cancellation);

    public void Dispose()
    {
    }

    private async Task<T> SendAsync<T>(Func<CancellationToken, Task<T>> send, CancellationToken cancellation)
    {
        using var answered = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        List<Task<T>> requests = [];
        try
        {
            for (var pause = handoverTimeout / FirstPausesInTimeout; ; pause *= 2)
            {
                requests.Add(send(answered.Token));
                var first = Task.WhenAny(requests);
                if (await Task.WhenAny(first, Task.Delay(pause, time, answered.Token)) == first)
                {
                    return await await first;
                }

                cancellation.ThrowIfCancellationRequested();
            }
        }
        finally
        {
            await answered.CancelAsync();
            requests.FindAll(request => !request.IsCompleted).ForEach(request => request.Observe("an overtaken request to the archive"));
        }
    }
}
