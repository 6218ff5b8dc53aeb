using System.Runtime.CompilerServices;
using ActorCluster.ObjectStores;

namespace ActorCluster.Tests.Archive;

/// <summary>A store in memory. Its uploads can fail, lose their response, be repeated, or arrive late.</summary>
internal sealed class SimulatedBucket(Random random, PlantedBug bug = PlantedBug.None) : IObjectStore
{
    private readonly List<(string Name, byte[] Content)> _late = [];
    private long _ticks;

    public SortedDictionary<string, (byte[] Content, DateTimeOffset Created)> Objects { get; } = new(StringComparer.Ordinal);

    public string Location => "bucket";

    public bool IsFaulty { get; set; }

    /// <summary>Runs while a request is on its way.</summary>
    public Func<Task> Meanwhile { get; set; } = () => Task.CompletedTask;

    public async Task<bool> CreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        await TravelAsync();
        switch (IsFaulty ? random.Next(16) : -1)
        {
            case 0:
                _late.Add((name, content.ToArray()));
                throw Unavailable();
            case 1:
                Create(name, content.ToArray());
                throw Unavailable();
            case 2:
                Create(name, content.ToArray());
                return false;
            case 3 when bug == PlantedBug.FailureCountsAsSuccess:
                return true;
            default:
                return Create(name, content.ToArray()) || bug == PlantedBug.LoserIgnoresWinner;
        }
    }

    public async Task<byte[]?> GetAsync(string name, CancellationToken cancellation)
    {
        await TravelAsync();
        return Objects.GetValueOrDefault(name).Content;
    }

    public async IAsyncEnumerable<StoredObject> ListAsync(string prefix, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var listed = Objects.Where(each => each.Key.StartsWith(prefix, StringComparison.Ordinal)).ToList();
        await TravelAsync();
        foreach (var (name, stored) in listed)
        {
            yield return new(name, stored.Content.Length, stored.Created);
        }
    }

    public async Task DeleteAsync(string name, CancellationToken cancellation)
    {
        await TravelAsync();
        Objects.Remove(name);
    }

    public void DeliverLateUploads()
    {
        _late.ForEach(upload => Create(upload.Name, upload.Content));
        _late.Clear();
    }

    public void Dispose()
    {
    }

    private static ObjectStoreException Unavailable() => new(ObjectStoreFault.Unavailable, "the request has timed out");

    private bool Create(string name, byte[] content)
    {
        if (bug == PlantedBug.UnconditionalWrites)
        {
            Objects.Remove(name);
        }

        return Objects.TryAdd(name, (content, DateTimeOffset.UnixEpoch.AddTicks(++_ticks)));
    }

    private async Task TravelAsync()
    {
        await Meanwhile();
        if (IsFaulty && random.Next(30) == 0)
        {
            throw Unavailable();
        }
    }
}

public enum PlantedBug
{
    None,
    UnconditionalWrites,
    LoserIgnoresWinner,
    FailureCountsAsSuccess,
    UncommittedEntries,
}
