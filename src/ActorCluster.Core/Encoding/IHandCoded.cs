namespace ActorCluster.Core;

/// <summary>An operation that encodes itself for the log, without a .proto file.</summary>
internal interface IHandCoded
{
    /// <summary>The number under which its feature declares it.</summary>
    int Kind { get; }

    void Write(RecordWriter writer);
}
