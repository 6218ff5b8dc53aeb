using System.Runtime.CompilerServices;
using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Gateway;

/// <summary>A body of any number of JSON values, each of a limited size. It is a stream to count what the parser reads.</summary>
internal sealed class GatewayBody(Stream body, long maxValueBytes) : SequentialStream
{
    private long _bytesSinceValue;

    /// <exception cref="BadHttpRequestException">A value is too large.</exception>
    public async IAsyncEnumerable<JsonElement> ReadValuesAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var values = JsonSerializer.DeserializeAsyncEnumerable<JsonElement>(this, topLevelValues: true, options: null, cancellationToken);
        await foreach (var value in values)
        {
            _bytesSinceValue = 0;
            yield return value;
        }
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_bytesSinceValue > maxValueBytes)
        {
            throw new BadHttpRequestException($"a request has more than {maxValueBytes} bytes", StatusCodes.Status413PayloadTooLarge);
        }

        var count = await body.ReadAsync(buffer, cancellationToken);
        _bytesSinceValue += count;
        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();
}
