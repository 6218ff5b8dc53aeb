using ActorCluster.Core.Kv;
using ActorCluster.Core.Raft;
using ActorCluster.Core.Records;

namespace ActorCluster.Core.StateMachine;

/// <summary>The first block of a serialized state: the last applied entry, the clock, the configuration and the revisions.</summary>
internal sealed record StateHead(EntryId Applied, long NowUnixMs, Configuration Configuration, Revision Revision, Revision Compacted)
{
    public static StateHead Read(ref CompactReader reader) => new(
        new EntryId(new Term(reader.Number()), new LogIndex(reader.Number())),
        reader.Number(),
        ReadConfiguration(reader.Bytes()),
        new Revision(reader.Number()),
        new Revision(reader.Number()));

    public void Write(RecordWriter block)
    {
        block.Numbers(Applied.Term.Value, Applied.Index.Value, NowUnixMs);
        block.Bytes(Configuration == Configuration.None ? default : Configuration.Encode().Span);
        block.Numbers(Revision.Value, Compacted.Value);
    }

    private static Configuration ReadConfiguration(ReadOnlyMemory<byte> bytes) =>
        bytes.IsEmpty ? Configuration.None : Configuration.Decode(bytes.Span);
}
