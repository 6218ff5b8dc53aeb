using ActorCluster.Core.Machine;

namespace ActorCluster.Replication.Requests;

/// <summary>What admission has learned of a command by decoding it.</summary>
internal interface IAdmittedCommand
{
    /// <summary>Whether it waits for room in the log, and counts towards a rate limit.</summary>
    bool IsThrottled { get; }

    /// <summary>
    /// Names such as topics. A node's commands that share a subject enter the log in the order of their arrival, except that one which is
    /// not throttled passes those that wait for room.
    /// </summary>
    string[] FindSubjects();

    /// <summary>The command of its entry, without decoding again; null if the entry must be decoded.</summary>
    Command? Reuse(ReadOnlySpan<byte> entry, RequestName name);
}
