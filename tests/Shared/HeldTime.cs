namespace ActorCluster.Tests.Harness;

/// <summary>Timestamps that only the test moves.</summary>
internal sealed class HeldTime : TimeProvider
{
    public TimeSpan Now { get; set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => Now.Ticks;
}
