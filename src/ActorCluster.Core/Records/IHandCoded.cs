using ActorCluster.Core.Formats;

namespace ActorCluster.Core.Records;

/// <summary>An operation that encodes itself for the log, without a .proto file.</summary>
internal interface IHandCoded
{
    /// <summary>Its <see cref="LogKind"/>.</summary>
    int Kind { get; }

    void Write(RecordWriter writer);
}
