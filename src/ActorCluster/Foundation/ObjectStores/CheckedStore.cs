namespace ActorCluster.ObjectStores;

/// <summary>
/// Puts each object into an <see cref="ObjectEnvelope"/>, and probes the store before the first write. It reads the key file for each
/// object, so a rotation needs no restart.
/// </summary>
internal sealed class CheckedStore(IObjectStore inner, string? keyFile) : IObjectStore
{
    private readonly SemaphoreSlim _probing = new(1);
    private bool _isProbed;

    public string Location => inner.Location;

    public async Task<bool> CreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        await ProbeOnceAsync(cancellation);
        return await inner.CreateAsync(name, EnvelopeOf(name).Wrap(content.Span), cancellation);
    }

    public async Task<byte[]?> GetAsync(string name, CancellationToken cancellation) =>
        await inner.GetAsync(name, cancellation) is { } stored ? EnvelopeOf(name).Unwrap(stored) : null;

    public IAsyncEnumerable<StoredObject> ListAsync(string prefix, CancellationToken cancellation) =>
        inner.ListAsync(prefix, cancellation).Where(each => !each.Name.StartsWith(ConditionalWrites.Prefix, StringComparison.Ordinal));

    public Task DeleteAsync(string name, CancellationToken cancellation) => inner.DeleteAsync(name, cancellation);

    public void Dispose() => inner.Dispose();

    private ObjectEnvelope EnvelopeOf(string name) => new(Location, name, keyFile is null ? null : KeyFile.Read(keyFile));

    private async Task ProbeOnceAsync(CancellationToken cancellation)
    {
        await _probing.WaitAsync(cancellation);
        try
        {
            if (!_isProbed)
            {
                await ConditionalWrites.ProbeAsync(inner, cancellation);
                _isProbed = true;
            }
        }
        finally
        {
            _probing.Release();
        }
    }
}
