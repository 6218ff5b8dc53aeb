using ActorCluster.Core.Keys.Rows;
using ActorCluster.Core.Kv;

namespace ActorCluster.Core.Keys;

/// <summary>
/// The memory that is left for the keys in the results of one command. It differs between nodes, so it must never decide a change.
/// </summary>
internal sealed class AnswerRoom
{
    /// <summary>An array's header and the references to it.</summary>
    public const int BytesOfArray = 64;

    /// <summary>A copy without its value, the message made of it, and its framing.</summary>
    private const int BytesBesideKey = 300;

    private long _leftBytes = long.MaxValue;

    /// <summary>Stands for a range that was not read.</summary>
    public static RangeResult Omitted { get; } = new([], More: true, 0);

    /// <summary>Whether results lack keys.</summary>
    public bool IsExceeded => _leftBytes < 0;

    /// <summary>With 0, ranges are not even read.</summary>
    public void Reset(long bytes = long.MaxValue) => _leftBytes = bytes > 0 ? bytes : -1;

    public bool TryTake(in KeyVersion version, bool keysOnly = false) =>
        TryTake(version.Key.Length + (keysOnly ? 0 : version.ValueLength) + BytesBesideKey);

    public bool TryTake(long bytes) => !IsExceeded && (_leftBytes -= bytes) >= 0;

    /// <summary>For memory that is freed before the next result is made. If it does not fit, the room is exceeded.</summary>
    public bool TryBorrow(long bytes) => bytes <= _leftBytes || TryTake(bytes);
}
