using System.Runtime.InteropServices;
using System.Text;
using ActorCluster.Client;
using ActorCluster.Server.Terminal;
using Microsoft.Win32.SafeHandles;

namespace ActorCluster.Server.Cli;

/// <summary>
/// Standard output, line by line, and what became of the lines. .NET's console hides that the reader of a pipe has gone, as <c>head</c> does
/// after its last line; and a pipe takes many lines that its reader never looks at.
/// </summary>
internal sealed class OutputPipe : IDisposable
{
    private const int StandardOutput = 1;
    private const short PollError = 0x08 | 0x10 | 0x20; // POLLERR, POLLHUP, POLLNVAL: the same on Linux and macOS.
    private const nuint BytesUnread = 0x541B; // FIONREAD on Linux.
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(100);

    private readonly FileStream? _pipe;

    public OutputPipe()
    {
        if (OperatingSystem.IsWindows() || !Stdio.IsOfProcess || Stdio.IsOutputTerminal)
        {
            return;
        }

        var output = new FileStream(new SafeFileHandle(StandardOutput, ownsHandle: false), FileAccess.Write, bufferSize: 0);
        if (output.CanSeek)
        {
            output.Dispose(); // A file: others may write to it too, and this stream would write over them.
        }
        else
        {
            _pipe = output;
        }
    }

    /// <summary>Nobody reads the pipe any more.</summary>
    public bool IsClosed
    {
        get
        {
            var output = new PollFile { File = StandardOutput };
            return _pipe is not null && Poll(ref output, 1, 0) > 0 && (output.Found & PollError) != 0;
        }
    }

    /// <summary>Writes a line.</summary>
    /// <returns>False: the reader has gone.</returns>
    /// <exception cref="ActorClusterException">It has failed. An <see cref="IOException"/> would pass for a lost connection.</exception>
    public bool WriteLine(string line)
    {
        try
        {
            if (_pipe is null)
            {
                Stdio.Out.WriteLine(line);
            }
            else
            {
                _pipe.Write(Encoding.UTF8.GetBytes(line + Environment.NewLine));
            }

            return true;
        }
        catch (IOException) when (IsClosed)
        {
            return false;
        }
        catch (IOException cause)
        {
            throw new ActorClusterException(ErrorCodes.Unavailable, $"the output cannot be written: {cause.Message}");
        }
    }

    /// <summary>Waits until the reader has taken what was written, on systems that can tell.</summary>
    /// <returns>False: it has gone without.</returns>
    public async Task<bool> IsReadAsync(CancellationToken cancellation)
    {
        for (var looks = 0; _pipe is not null && OperatingSystem.IsLinux() && Control(StandardOutput, BytesUnread, out var unread) == 0 && unread > 0; looks++)
        {
            if (IsClosed)
            {
                return false;
            }

            // Most readers wait for the line already.
            if (looks < 100)
            {
                await Task.Yield();
            }
            else
            {
                await Task.Delay(1, cancellation);
            }
        }

        return true;
    }

    /// <summary>Completes when nobody reads the pipe any more; never for other output.</summary>
    public async Task WhenClosedAsync(CancellationToken cancellation)
    {
        while (!IsClosed)
        {
            await Task.Delay(_pipe is null ? Timeout.InfiniteTimeSpan : LookAgain, cancellation);
        }
    }

    public void Dispose() => _pipe?.Dispose();

    [DllImport("libc", EntryPoint = "poll")]
    private static extern int Poll(ref PollFile files, nuint count, int timeoutMs);

    [DllImport("libc", EntryPoint = "ioctl")]
    private static extern int Control(int file, nuint request, out int value);

    [StructLayout(LayoutKind.Sequential)]
    private struct PollFile
    {
        public int File;
        public short Wanted;
        public short Found;
    }
}
