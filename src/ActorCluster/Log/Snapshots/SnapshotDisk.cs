using Akka.Event;

namespace ActorCluster.Snapshots;

/// <summary>Keeps a failing or full disk from stopping the <see cref="SnapshotActor"/>.</summary>
internal sealed class SnapshotDisk(ISnapshotFolder folder, Func<long>? freeBytes, ILoggingAdapter log)
{
    /// <summary>A transfer leaves this much of the disk to the journal and the other spaces.</summary>
    private const long SpareBytes = 4 << 20;

    public static bool IsFailure(Exception cause) => cause is IOException or UnauthorizedAccessException;

    /// <summary>Logs a warning and returns false if the disk fails.</summary>
    public bool Try(string what, Action action)
    {
        try
        {
            action();
            return true;
        }
        catch (Exception cause) when (IsFailure(cause))
        {
            log.Warning("In {0} {1}: {2}", folder.Path, what, cause.Message);
            return false;
        }
    }

    /// <exception cref="NoRoomException">A transfer of so many bytes does not fit.</exception>
    public void RequireRoom(long bytes)
    {
        if (bytes > 0 && freeBytes?.Invoke() is { } free && free < bytes + SpareBytes)
        {
            throw new NoRoomException(
                $"this member needs {((bytes + SpareBytes) >> 20) + 1} MiB of free disk space to catch up, and has {free >> 20} MiB: "
                + "add space, or replace the member with an empty one");
        }
    }

    public sealed class NoRoomException(string message) : IOException(message);
}
