using System.Runtime.InteropServices;

namespace ActorCluster.ObjectStores;

/// <summary>Gives each request to a remote store a timeout, and turns its SDK's failures into one kind.</summary>
/// <param name="location">The store, for messages.</param>
/// <param name="describe">Returns the cause of a failure of the SDK, and null for any other exception.</param>
internal sealed class StoreRequests(string location, Func<Exception, string?> describe)
{
    /// <summary>Retries within the SDK. They are few, so that an outage shows soon.</summary>
    public const int Retries = 3;

    private const int TimeoutSeconds = 60;

    /// <summary>Turns the path of a location into the start of its objects' names.</summary>
    public static string PrefixOf(string path) => path.Trim('/') is { Length: > 0 } trimmed ? $"{trimmed}/" : "";

    public static MemoryStream StreamOf(ReadOnlyMemory<byte> content) =>
        MemoryMarshal.TryGetArray(content, out var bytes) ? new(bytes.Array!, bytes.Offset, bytes.Count) : new(content.ToArray());

    /// <summary>Reads a response's body, without a copy if it has the announced length. A proxy may announce none.</summary>
    public static async Task<byte[]> ReadAsync(Stream body, long announcedBytes, CancellationToken cancellation)
    {
        var content = new MemoryStream((int)Math.Clamp(announcedBytes, 0, Array.MaxLength));
        await body.CopyToAsync(content, cancellation);
        return content.Length == content.Capacity ? content.GetBuffer() : content.ToArray();
    }

    public async Task<T> SendAsync<T>(Func<CancellationToken, Task<T>> request, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(TimeSpan.FromSeconds(TimeoutSeconds));
        try
        {
            return await request(timeout.Token);
        }
        catch (Exception cause) when (ReasonOf(cause) is { } reason)
        {
            cancellation.ThrowIfCancellationRequested();
            throw new ObjectStoreException(ObjectStoreFault.Unavailable, $"The store {location} is unavailable: {reason}", cause);
        }
    }

    private string? ReasonOf(Exception cause) => cause switch
    {
        ObjectStoreException => null,
        AggregateException { InnerExceptions: [.., var last] } => ReasonOf(last),
        OperationCanceledException or TimeoutException => $"it did not respond within {TimeoutSeconds} s.",
        HttpRequestException or IOException or System.Net.Sockets.SocketException or System.Xml.XmlException => cause.Message,
        _ => describe(cause),
    };
}
