using ActorCluster.Hosting.InProcess;
using Xunit;

namespace ActorCluster.Tests.Hosting.InProcess;

public sealed class ResponsePipeTests
{
    private readonly ResponsePipe _pipe = new();

    [Fact]
    public async Task A_reader_holds_the_writer_back_until_it_leaves()
    {
        var reader = _pipe.OpenRead();
        var writing = _pipe.WriteAsync(new byte[1 << 20]);
        Assert.False(writing.IsCompleted);

        await reader.DisposeAsync();
        await writing;
        Assert.True(_pipe.Aborted.IsCancellationRequested);
        Assert.True((await _pipe.WriteAsync(new byte[1])).IsCompleted);
    }

    [Fact]
    public async Task An_aborted_response_does_not_look_complete()
    {
        var reading = _pipe.OpenRead().CopyToAsync(Stream.Null);
        await _pipe.WriteAsync(new byte[10]);
        _pipe.Abort();
        await _pipe.CompleteAsync();
        await Assert.ThrowsAsync<IOException>(() => reading);
    }

    [Fact]
    public async Task A_complete_response_survives_an_abort()
    {
        await _pipe.WriteAsync("whole"u8.ToArray());
        await _pipe.CompleteAsync();
        _pipe.Abort();
        using var reader = new StreamReader(_pipe.OpenRead());
        Assert.Equal("whole", await reader.ReadToEndAsync());
    }
}
