using System.Net.Sockets;

namespace ActorCluster.Remoting;

/// <summary>
/// Reads one socket on a thread of its own, which the kernel wakes directly. An asynchronous read wakes three threads on Linux: the one
/// that polls, a worker, and a spare worker. It also waits in the thread pool's queue, behind the requests of clients.
/// </summary>
internal sealed class ReadingThread(Socket socket)
{
    private Thread? _thread;

    /// <summary>
    /// The caller continues on the reading thread, and its next read blocks there. If it awaits anything else, that thread ends, and the
    /// next read starts another. Disposing the socket ends a read.
    /// </summary>
    public ValueTask<int> ReadAsync(Memory<byte> buffer) => Thread.CurrentThread == _thread ? new(Read(buffer)) : new(StartAsync(buffer));

    private Task<int> StartAsync(Memory<byte> buffer)
    {
        return Task.Factory.StartNew(Begin, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        int Begin()
        {
            _thread = Thread.CurrentThread;
            _thread.Name = "peer reader";
            return Read(buffer);
        }
    }

    private int Read(Memory<byte> buffer)
    {
        // If Receive had to wait, .NET would hand the socket to its polling thread for good.
        socket.Poll(Timeout.Infinite, SelectMode.SelectRead);
        return socket.Receive(buffer.Span);
    }
}
