using ActorCluster.Core.Records;

namespace ActorCluster.Core.Workflows.Rows;

/// <summary>Identifies an instance's history at one moment. Within an execution, only a rewind changes chunks that exist.</summary>
internal sealed record HistoryMark(string ExecutionId, long Rewinds, long Chunks, long Events, long Bytes)
{
    private const int MaxShortEvents = 1000;
    private const int MaxShortBytes = 64 << 10;

    /// <summary>Whether a replay takes more time than a commit. Such an instance has no early turns, and may stay live instead.</summary>
    public bool IsLong => Events > MaxShortEvents || Bytes > MaxShortBytes;

    public static HistoryMark Of(Instance instance) =>
        new(instance.ExecutionId, instance.Rewinds, instance.History.Chunks, instance.History.Events, instance.History.Bytes);

    public static HistoryMark Read(ref CompactReader reader) =>
        new(reader.Text(), reader.Number(), reader.Number(), reader.Number(), reader.Number());

    public bool IsPrefixOf(HistoryMark later) => ExecutionId == later.ExecutionId && Rewinds == later.Rewinds && Chunks <= later.Chunks;

    public void Write(RecordWriter writer)
    {
        writer.Text(ExecutionId);
        writer.Numbers(Rewinds, Chunks, Events, Bytes);
    }
}
