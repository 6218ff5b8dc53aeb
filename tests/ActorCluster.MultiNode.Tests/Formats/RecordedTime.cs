namespace ActorCluster.MultiNode.Tests.Formats;

/// <summary>Starts soon after the recording. By today's date, its timers, transactions and tombstones would have expired.</summary>
internal sealed class RecordedTime(DateTimeOffset start) : TimeProvider
{
    private readonly long _startTimestamp = System.GetTimestamp();

    public override DateTimeOffset GetUtcNow() => start + GetElapsedTime(_startTimestamp);
}
