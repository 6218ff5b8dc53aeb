namespace ActorCluster.Tests.Journal;

/// <summary>A file of which the page with one position cannot be read. As on Linux, a read that begins earlier ends before it.</summary>
internal sealed class BadPageStream(byte[] content, long badPosition) : MemoryStream(content, writable: false)
{
    public const int PageBytes = 4096;

    private const int InputOutputError = 5;

    public override int Read(byte[] buffer, int offset, int count)
    {
        var untilBad = (badPosition / PageBytes * PageBytes) - Position;
        if (untilBad is <= 0 and > -PageBytes && Position < Length)
        {
            throw new IOException("Input/output error", InputOutputError);
        }

        return base.Read(buffer, offset, untilBad > 0 ? (int)Math.Min(count, untilBad) : count);
    }
}
